import { stripVTControlCharacters } from 'node:util';
import t from 'tap';
import type { ReplicaStatus } from '../../cluster/cluster.ts';
import { damageLines } from './status-text.ts';

const linesFor = (...isDamaged: boolean[]): string[] =>
  damageLines(
    isDamaged.map(
      (is, i) =>
        ({ name: `replica-${i + 1}`, healing: is ? { state: 'waiting', cause: 'a bad log' } : null }) as ReplicaStatus,
    ),
  ).map((line) => stripVTControlCharacters(line).trim());

void t.test('damageLines promises healing only while the others are a majority', (t) => {
  t.strictSame(linesFor(false, false, false), []);
  t.strictSame(linesFor(true, false, false), [
    'replica-1 will join as a new member when the other replicas are healthy: a bad log',
  ]);
  t.strictSame(linesFor(true, true, false), [
    'replica-1 is damaged: a bad log',
    'replica-2 is damaged: a bad log',
    'The other replicas are no majority, so none can heal. Run `kuorum recover`, or `kuorum restore FILE`',
  ]);
  t.end();
});
