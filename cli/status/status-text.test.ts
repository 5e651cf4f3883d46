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
    'To rebuild it from the other replicas, run `kuorum replace replica-1`',
  ]);
  t.strictSame(linesFor('kuorum recover', 'kuorum recover', undefined), [
    'replica-1 is damaged: a bad log',
    'replica-2 is damaged: a bad log',
    'Healing is impossible without a majority of intact replicas. Bring the data back, or run `kuorum recover`',
  ]);
  t.end();
});

void t.test('statusText lists the stopped components, unless this machine was removed', (t) => {
  const textFor = (isRemoved: boolean): string => {
    const front = { name: 'balancer', state: 'stopped', stopReason: 'it was killed', pid: null, residentBytes: null };
    const empty = { replicas: [], nodes: [], pulls: [], leaders: null, serviceUrl: null };
    return statusText({ name: 'test', front, isRemoved, ...empty } as unknown as ClusterStatus);
  };
  t.match(textFor(false), /was killed/);
  t.notMatch(textFor(true), /was killed/);
  t.end();
});
