import t from 'tap';
import { haltedNodeProblems, replicaProblems } from './replica-problems.ts';
import type { ObjectLink } from './object.ts';
import type { ReplicaView } from './replicas.ts';

const replica = (name: string, health: string, notes: readonly string[] = []): ReplicaView => ({
  name,
  health,
  notes,
  role: 'follower',
  term: health === 'healthy' ? 3 : null,
  revision: 9,
  lag: 0,
  memoryBytes: 1,
  storeBytes: 1,
  isCutOff: false,
});

void t.test('a stopped replica is reported as a problem, with its effect on the cluster', (t) => {
  const stopped = replica('c', 'stopped', ['stopped by a command']);
  const [problem, ...others] = replicaProblems([replica('a', 'healthy'), replica('b', 'healthy'), stopped]);
  t.hasStrict(problem, {
    subject: { name: 'c' },
    cause: {
      what: 'does not run',
      why: 'It was stopped by a command. If one more replica fails, the cluster cannot write.',
      advice: 'Run `kuorum start c`.',
    },
  });
  t.strictSame(others, []);
  t.match(
    replicaProblems([replica('a', 'paused'), stopped, replica('b', 'healthy')])[0]?.cause.why,
    /cannot write until/,
  );
  t.end();
});

void t.test('on an external etcd, one healthy replica is enough to write', async (t) => {
  const whyOf = (...healths: string[]) =>
    replicaProblems(healths.map((health) => ({ ...replica('a', health), term: null, hasNoMember: true })))[0]?.cause
      .why;
  t.match(whyOf('paused', 'healthy', 'healthy'), /keeps running without it/);
  t.match(whyOf('paused', 'paused', 'healthy'), /If one more replica fails/);
  t.match(whyOf('paused', 'paused', 'paused'), /cannot write until/);
});

void t.test('a halted node is a problem, unless it has no Node object or the API already shows it', (t) => {
  const record = {
    named: (link: Omit<ObjectLink, 'uid'>) =>
      link.name === 'gone'
        ? undefined
        : { link: { ...link, uid: `uid of ${link.name}` }, isDeleted: link.name === 'deleted' },
  };
  const halted = [{ component: 'nodes', state: 'paused', nodes: ['gone', 'deleted', 'a', 'b'] }] as const;
  const problems = haltedNodeProblems(halted, record, []);
  t.hasStrict(problems, [
    { subject: { uid: 'uid of a' }, count: 2, cause: { what: 'is paused', advice: 'Run `kuorum resume nodes`.' } },
  ]);
  t.hasStrict(haltedNodeProblems(halted, record, problems), [{ subject: { name: 'b' }, count: 1 }]);
  t.end();
});

void t.test('a full store is broken, and the advice is to delete objects', (t) => {
  const [problem] = replicaProblems([replica('a', 'degraded', ['memberID:7 alarm:NOSPACE'])]);
  t.match(problem?.cause, { level: /^bad$/, why: /all writes fail\.$/, advice: /^Delete large/ });
  t.end();
});

void t.test('the advice for a running replica that needs a repair is that repair', (t) => {
  const [problem] = replicaProblems([{ ...replica('a', 'degraded', ['Unknown']), repair: 'kuorum replace a' }]);
  t.equal(problem?.cause.advice, 'Run `kuorum replace a`.');
  t.end();
});
