import t from 'tap';
import { sleep, systemClock } from '../../../base/clock.ts';
import type { UnaryHandler } from '../../../wire/grpc/server.ts';
import { kvMethods } from './kv-service.ts';
import type { MemberContext } from '../driver/member-context.ts';

/** A minimal fake member whose clean-up after a compaction does not finish. */
function make() {
  const members = new Map();
  const auth = { enabled: false };
  const stateMachine = { stopped: false, state: { mvcc: { revision: 9, compactPending: true }, members, auth } };
  const proposer = { submit: () => Promise.resolve({ header: { revision: 9 } }) };
  const node = { status: () => ({ term: 1, leader: 'a' }), standing: { term: 1, leader: 'a', role: 'leader' } };
  const context = { stateMachine, proposer, node, clock: systemClock, clusterId: 1n, memberId: 1n };
  const methods = kvMethods(context as unknown as MemberContext);
  const compact = methods.find(({ path }) => path.endsWith('/Compact'))!.handle as UnaryHandler<object, object>;
  const call = { metadata: () => undefined } as unknown as Parameters<typeof compact>[1];
  const waiting = { over: false };
  const done = Promise.resolve(compact({ revision: 3, physical: true }, call)).then(() => (waiting.over = true));
  return { stateMachine, waiting, done };
}

const ends: Record<string, (stateMachine: ReturnType<typeof make>['stateMachine']) => void> = {
  'the clean-up is done': (stateMachine) => (stateMachine.state.mvcc.compactPending = false),
  'a snapshot replaces the store': (stateMachine) =>
    (stateMachine.state = { ...stateMachine.state, mvcc: { revision: 9, compactPending: false } }),
  'the member stops': (stateMachine) => (stateMachine.stopped = true),
};
for (const [name, end] of Object.entries(ends)) {
  void t.test(`a physical compaction waits until ${name}`, async (t) => {
    const { stateMachine, waiting, done } = make();
    await sleep(20);
    t.notOk(waiting.over);
    end(stateMachine);
    await done;
    t.ok(waiting.over);
  });
}
