import t from 'tap';
import { StoreAdmin } from './store-admin.ts';

void t.test('promoteTogether promotes in the given order, whatever the order of the member IDs', async (t) => {
  const urls = ['leader', 'first', 'second'];
  const statusOf = (ID: bigint) => ({ header: { memberId: ID }, leader: 0n, raftIndex: 5, raftAppliedIndex: 5 });
  const members = () => urls.map((peerUrl, i) => ({ peerUrl, call: async () => statusOf(BigInt(i)) }));
  const admin = new StoreAdmin({ members } as never);
  const promoted: bigint[] = [];
  admin.list = async () => urls.map((url, i) => ({ ID: BigInt(i), peerURLs: [url], isLearner: i > 0 })) as never;
  admin.promote = async (ID) => void promoted.push(ID);
  await admin.promoteTogether(['second', 'first']);
  t.strictSame(promoted, [2n, 1n]);
});
