import t from 'tap';
import { sleep, systemClock } from '../../../base/clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startEtcdMember } from '../member/member.ts';
import { bytes, TestClient } from '../testing/test-client.ts';
import { reserveOptions } from '../testing/test-cluster.ts';
import { JoinTracker } from './join-tracker.ts';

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

void t.test('a member publishes its URLs again if it finds those of an earlier run when it catches up', async (t) => {
  const publish = { id: 'a', name: 'one', peerUrls: [], clientUrls: ['http://right'] };
  const members = new Map([['a', publish]]);
  const state = () => ({ members, removed: new Set() }) as never;
  const { signal } = new AbortController();
  const joinTracker = new JoinTracker({ id: 'a', state, clock: systemClock, timeoutMs: 1000, signal });
  const submitted: unknown[] = [];
  const proposer = { submit: (command: unknown) => submitted.push(command) };
  const barrier = { wait: () => members.set('a', { ...publish, clientUrls: ['http://mistyped'] }) };
  joinTracker.check();
  joinTracker.start(publish, proposer as never, barrier as never);
  await eventually('the member publishes', () => submitted.length > 0);
  t.strictSame(submitted, [{ publish }]);
});
