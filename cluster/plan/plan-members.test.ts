import t from 'tap';
import { tableOf } from '../members/testing/fake-machines.ts';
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

void t.test('a learner whose replica has not started does not keep another from its promotion', (t) => {
  const members = ['replica-1', 'replica-2', 'replica-4'].map((name) => ({
    name,
    isLearner: name === 'replica-4',
    hasStarted: true,
  }));
  const views = Object.fromEntries(members.map(({ name }) => [name, { state: 'answered', answer: { errors: [] } }]));
  const table = { ...tableOf('A B c d'), own: 'd' };
  const observed = { members, views, table, answering: ['a', 'b', 'c', 'd'], paused: [] } as unknown as ObservedMembers;
  t.hasStrict(planMembers({ do: 'choose-voters' }, observed)[0], { do: 'promote', replicas: ['replica-4'] });
  t.end();
});
