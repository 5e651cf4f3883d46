import t from 'tap';
import { sleep } from '../../../base/clock.ts';
import { startEtcdMember } from '../member/member.ts';
import { bytes, TestClient } from '../testing/test-client.ts';
import { reserveOptions } from '../testing/test-cluster.ts';

void t.test(
  'a new member without data neither answers calls nor becomes ready until a quorum is running',
  async (t) => {
    const { options, remove } = await reserveOptions(3, { electionMs: 5000 });
    const members = [await startEtcdMember(options[0]!)];
    const client = new TestClient(members[0]!.clientUrls[0]!);
    t.teardown(async () => {
      client.close();
      await Promise.all(members.map((member) => member.stop()));
      await remove();
    });
    const waits = [
      members[0]!.ready,
      client.call('KV/Range', { key: bytes('a'), serializable: true }),
      client.call('Maintenance/Status', {}),
    ];
    t.equal(await Promise.race([...waits, sleep(300).then(() => 'nothing')]), 'nothing');
    members.push(await startEtcdMember(options[1]!));
    await t.resolves(Promise.all(waits));
  },
);
