import t from 'tap';
import { type ObservedMembers, planMembers } from './plan-members.ts';

void t.test('planMembers removes no member that could not rejoin because of a member of another tool', (t) => {
  const foreign = 'https://127.0.0.1:1';
  const members = ['replica-1', 'replica-2', 'replica-3', foreign].map((name) => ({
    name,
    isLearner: name === foreign,
    hasStarted: true,
  }));
  const observed: ObservedMembers = {
    members,
    views: { [foreign]: { state: 'not asked', why: 'it is not a replica' } },
    roles: {},
    damaged: {},
    danglingLinks: {},
    healing: [],
    paused: [],
    table: undefined,
    answering: [],
  };
  const message = /^replica-3 cannot join .* the member https:\/\/127\.0\.0\.1:1, .*`etcdctl member remove`$/;
  t.throws(() => planMembers({ do: 'replace', replica: 'replica-3' }, observed), { message });
  const add = { do: 'add', replica: 'replica-3' } as const;
  t.throws(() => planMembers(add, { ...observed, roles: { 'replica-3': 'leaves' } }), { message });
  const resumed = planMembers(add, { ...observed, roles: { 'replica-3': 'joins' } });
  t.equal(resumed.at(-1)?.do, 'promote', 'a member that has started can finish its join');
  t.end();
});

void t.test('a refused removal does not advise starting a replica that runs without a leader', (t) => {
  const members = ['replica-1', 'replica-2', 'replica-3'].map((name) => ({ name, isLearner: false, hasStarted: true }));
  const views = { 'replica-1': { state: 'answered', answer: { errors: ['etcdserver: no leader'] } } };
  const observed = { members, views, roles: {}, danglingLinks: {}, paused: [] } as unknown as ObservedMembers;
  t.throws(() => planMembers({ do: 'remove', replica: 'replica-2' }, observed), {
    message: /majority\. replica-1 runs, but does not reach the leader\. Check its network$/,
  });
  t.end();
});
