import t from 'tap';
import type { GrpcError } from '../../../wire/grpc/server.ts';
import { type NodeStatus, type RaftNode, RaftUnavailableError } from '../../../raft/runtime/types.ts';
import { entryCodec } from '../state-machine/command.ts';
import { pendingCommandsMax, Proposer } from './proposer.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';

function make() {
  const clock = new TestClock();
  const proposed: { sequence: number; commands: number }[] = [];
  /** identifies the latest proposal with this sequence number, as it would appear in the log */
  const arrived = (sequence: number) => ({ sequence, proposal: numbers.get(sequence) ?? 0 });
  const numbers = new Map<number, number>();
  const node = {
    leader: 'a',
    isFull: false,
    leaderChanges: 0,
    /** the leader changes during this call of `propose`, counted from 1 */
    changesAfter: 0,
    /** this member's role and term */
    leads: { role: 'follower', term: 1 } as Pick<NodeStatus, 'role' | 'term'>,
    get standing() {
      return node.leads;
    },
    listener: (_status: NodeStatus): void => {},
    status: () => ({ leader: node.leader, leaderChanges: node.leaderChanges, ...node.leads }) as NodeStatus,
    onLeaderChange(listener: (status: NodeStatus) => void) {
      node.listener = listener;
      return () => {};
    },
    propose(data: Uint8Array) {
      if (node.leader === '') throw new RaftUnavailableError('no-leader', 'no leader');
      if (node.isFull) throw new RaftUnavailableError('too-many', 'no room');
      const { sequence, commands, proposal } = entryCodec.decode(data);
      numbers.set(sequence, proposal);
      proposed.push({ sequence, commands: commands.length });
      if (proposed.length === node.changesAfter) node.change('b');
    },
    change(leader: string) {
      node.leader = leader;
      node.leaderChanges++;
      node.listener(node.status());
    },
  };
  const proposer = new Proposer({ session: 5n, maxRequestBytes: 1000, timeoutMs: 7000, clock });
  proposer.start(node as unknown as RaftNode);
  return { clock, node, proposer, proposed, arrived };
}
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const put = { put: { key: new Uint8Array([1]) } };
const failure = (action: Promise<unknown>): Promise<string> =>
  action.then(
    () => 'ok',
    (error: GrpcError) => error.message,
  );

void t.test('requests of one event loop turn share an entry, and each gets its own outcome', async (t) => {
  const { proposer, proposed, arrived } = make();
  const first = proposer.submit(put);
  const second = failure(proposer.submit(put));
  await turn();
  const third = proposer.submit(put);
  await turn();
  t.strictSame(proposed, [
    { sequence: 1, commands: 2 },
    { sequence: 2, commands: 1 },
  ]);
  proposer.applied(6n, arrived(1), []);
  proposer.applied(5n, arrived(1), [{ result: { first: true } }, { error: new Error('second') }]);
  t.strictSame(await first, { first: true });
  t.equal(await second, 'second');
  proposer.applied(5n, arrived(2), [{ result: { third: true } }]);
  t.strictSame(await third, { third: true });
  t.equal(proposer.pendingCommands, 0);
});

void t.test('if the leader changes during a proposal, only the retry counts as in flight', async (t) => {
  const { proposer, proposed, node, arrived } = make();
  const sequences = (): number[] => proposed.map(({ sequence }) => sequence);
  node.changesAfter = 2;
  const answers = [proposer.submit(put)];
  await turn();
  answers.push(proposer.submit(put));
  await turn();
  t.strictSame(sequences(), [1, 2, 1, 2]);
  proposer.applied(5n, arrived(1), [{ result: {} }]);
  await turn();
  t.strictSame(sequences(), [1, 2, 1, 2], 'the second entry is not taken for lost');
  proposer.applied(5n, arrived(2), [{ result: {} }]);
  t.strictSame(await Promise.all(answers), [{}, {}]);
});

void t.test('after a change of the leader, pending requests are retried with the same sequence number', async (t) => {
  const { proposer, proposed, node, arrived } = make();
  node.leader = '';
  const waiting = proposer.submit(put);
  await turn();
  t.strictSame(proposed, [], 'no leader yet');
  node.change('b');
  node.change('c');
  t.strictSame(
    proposed.map((p) => p.sequence),
    [1, 1],
  );
  proposer.applied(5n, arrived(1), [{ result: { once: true } }]);
  proposer.applied(5n, arrived(1), [{ result: { twice: true } }]);
  node.change('a');
  t.strictSame(await waiting, { once: true });
  t.equal(proposed.length, 2);
});

void t.test('a leader with a slow disk does not retry requests that are already in its log', async (t) => {
  const { proposer, proposed, node, clock } = make();
  node.leads = { role: 'leader', term: 2 };
  const waiting = failure(proposer.submit(put));
  await turn();
  clock.advance(1600);
  clock.advance(400);
  t.equal(proposed.length, 1, 'the request is slow, but not lost');
  node.leads = { role: 'leader', term: 4 };
  clock.advance(250);
  t.equal(proposed.length, 2, 'proposed again in a new term, because it may be lost');
  node.leads = { role: 'follower', term: 5 };
  clock.advance(3000);
  t.equal(proposed.length, 3);
  proposer.stop();
  await waiting;
});

void t.test('a request counts as lost if a later one is applied first, but not if it is just slow', async (t) => {
  const { proposer, proposed, clock, arrived } = make();
  const answers: Promise<string>[] = [];
  for (let i = 0; i < 5; i++) {
    answers.push(failure(proposer.submit(put)));
    await turn();
  }
  const sequences = (): number[] => proposed.splice(0).map(({ sequence }) => sequence);
  t.strictSame(sequences(), [1, 2, 3, 4, 5]);
  clock.advance(1500);
  t.strictSame(sequences(), [1], 'only the oldest request is retried, to find out whether all were lost');
  clock.advance(1500);
  t.strictSame(sequences(), [], 'the next retry waits longer');
  proposer.applied(5n, { sequence: 1, proposal: 1 }, [{ result: {} }]);
  await turn();
  t.strictSame(sequences(), [], 'the first attempt arrived, so the other requests are slow and not lost');
  proposer.applied(5n, arrived(4), [{ result: {} }]);
  await turn();
  t.strictSame(sequences(), [2, 3]);
  proposer.repeated(5n, { sequence: 1, proposal: 6 });
  await turn();
  t.strictSame(sequences(), [5], 'the retry of request 1 overtook request 5, so 5 is retried');
  for (const sequence of [2, 3, 5]) proposer.applied(5n, arrived(sequence), [{ result: {} }]);
  t.strictSame(new Set(await Promise.all(answers)), new Set(['ok']));
});

void t.test('requests wait in order while the log is full', async (t) => {
  const { proposer, proposed, node, arrived } = make();
  const first = failure(proposer.submit(put));
  await turn();
  node.isFull = true;
  const others = [failure(proposer.submit(put))];
  await turn();
  others.push(failure(proposer.submit(put)));
  await turn();
  t.strictSame(proposed.length, 1);
  node.isFull = false;
  proposer.applied(5n, arrived(1), [{ result: {} }]);
  await turn();
  t.strictSame(
    proposed.map(({ sequence }) => sequence),
    [1, 2, 3],
  );
  proposer.stop();
  await Promise.all([first, ...others]);
});

void t.test('a request fails at once with a timeout error if a snapshot already covers its entry', async (t) => {
  const { proposer, arrived } = make();
  const waiting = failure(proposer.submit(put));
  await turn();
  proposer.repeated(5n, arrived(1));
  t.equal(await waiting, 'etcdserver: request timed out, possibly due to previous leader failure');
});

void t.test('a pending request times out, and the error names the probable cause', async (t) => {
  const { proposer, proposed, node, clock } = make();
  const late = failure(proposer.submit(put));
  await turn();
  clock.advance(2000);
  t.equal(proposed.length, 2, 'retried periodically');
  clock.advance(6000);
  t.equal(await late, 'etcdserver: request timed out');
  const changed = failure(proposer.submit(put));
  await turn();
  node.change('b');
  clock.advance(8000);
  t.equal(await changed, 'etcdserver: request timed out, possibly due to previous leader failure');
  node.leader = '';
  const alone = failure(proposer.submit(put));
  await turn();
  clock.advance(8000);
  t.equal(await alone, 'etcdserver: request timed out, possibly due to connection lost');
  const stopped = failure(proposer.submit(put));
  proposer.stop();
  t.equal(await stopped, 'etcdserver: server stopped');
  t.equal(await failure(proposer.submit(put)), 'etcdserver: server stopped');
});

void t.test('the size and the number of requests are limited', async (t) => {
  const { proposer } = make();
  t.equal(await failure(proposer.submit({ put: { value: new Uint8Array(2000) } })), 'etcdserver: request is too large');
  const waiting = Array.from({ length: pendingCommandsMax }, () => failure(proposer.submit(put)));
  t.equal(await failure(proposer.submit(put)), 'etcdserver: too many requests');
  proposer.stop();
  t.strictSame(new Set(await Promise.all(waiting)), new Set(['etcdserver: server stopped']));
});
