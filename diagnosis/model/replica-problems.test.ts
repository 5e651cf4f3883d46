import t from 'tap';
import { replicaProblems } from './replica-problems.ts';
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
