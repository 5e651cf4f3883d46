import { stripVTControlCharacters } from 'node:util';
import t from 'tap';
import type { ClusterStatus, ReplicaStatus } from '../../cluster/cluster.ts';
import { damageLines, statusText } from './status-text.ts';

/** Each argument describes a replica: undefined if it is undamaged, null if it heals itself, or its repair command. */
const linesFor = (...repairs: (string | null | undefined)[]): string[] =>
  damageLines(
    repairs.map((repair, i) => {
      const damage = repair === undefined ? null : { cause: 'a bad log', repair };
      return {
        name: `replica-${i + 1}`,
        damage,
        healing: damage && { state: 'waiting', cause: damage.cause },
      } as ReplicaStatus;
    }),
  ).map((line) => stripVTControlCharacters(line).trim());

void t.test('damageLines announces automatic healing only for replicas that need no repair command', (t) => {
  t.strictSame(linesFor(undefined, undefined, undefined), []);
  t.strictSame(linesFor(null, undefined, undefined), [
    'replica-1 will join as a new member when the other replicas are healthy: a bad log',
  ]);
  t.strictSame(linesFor('kuorum replace replica-1', undefined, undefined), [
    'replica-1 is damaged: a bad log',
    'To give it the data of the others, run `kuorum replace replica-1`',
  ]);
  t.strictSame(linesFor('kuorum recover', 'kuorum recover', undefined), [
    'replica-1 is damaged: a bad log',
    'replica-2 is damaged: a bad log',
    'The other replicas do not form a majority, so none can heal. Run `kuorum recover`, or `kuorum restore FILE`',
  ]);
  t.end();
});

void t.test('statusText shows a failed /readyz as one sentence, wherever its body was cut', (t) => {
  const shown = (body: string): string => {
    const part = { state: 'running', stopReason: null, residentBytes: 0 };
    const problems = [`API server: ${body}`];
    const replicas = [{ ...part, name: 'replica-2', health: 'degraded', hash: null, healing: null, problems }];
    const status = { front: { ...part, name: 'front' }, replicas, nodes: [], pulls: [] };
    return stripVTControlCharacters(statusText(status as unknown as ClusterStatus));
  };
  const body = '[+]ping ok\n[-]etcd failed: reason withheld\n[-]shutdown failed: reason withheld\nreadyz check failed';
  t.match(shown(body), /replica-2: API server: not ready, because it cannot read from the store\n/);
  t.match(shown(body.replace('[-]etcd', '[-]log')), /API server: not ready \(failed checks: log, shutdown\)\n/);
  for (let end = 10; end < body.length; end += 7) t.notMatch(shown(body.slice(0, end)), /\[|withheld/);
  t.match(shown('socket hang up'), /API server: socket hang up\n/);
  t.end();
});
