import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { newRecord, noteEdits } from './pod-record.ts';
import { nextBackoff } from './restart-backoff.ts';

const podOf = (image: string, labels = {}): Pod => ({
  metadata: { labels },
  spec: {
    containers: [
      { name: 'a', image },
      { name: 'b', image: 'same' },
    ],
  },
});

void t.test('noteEdits notices new labels, and resets the pull back-off if an image changes', async (t) => {
  const record = { ...newRecord('u'), pod: podOf('typo') };
  for (const name of ['a', 'b']) record.pulls.set(name, nextBackoff(undefined, 0));
  noteEdits(record, { ...podOf('typo'), status: { phase: 'Pending' } });
  t.strictSame([record.isEdited, [...record.pulls.keys()]], [false, ['a', 'b']]);
  noteEdits(record, podOf('app', { new: 'label' }));
  t.strictSame([record.isEdited, [...record.pulls.keys()]], [true, ['b']]);
});

void t.test('noteEdits resets only the crash back-off of a resized container', async (t) => {
  const sized = (memory: string): Pod => ({
    spec: { containers: [{ name: 'a', resources: { limits: { memory } } }, { name: 'b' }] },
  });
  const record = { ...newRecord('u'), pod: sized('40Mi') };
  for (const name of ['a', 'b']) {
    for (const known of [record.restarts, record.pulls]) known.set(name, nextBackoff(undefined, 0));
  }
  noteEdits(record, sized('40Mi'));
  t.equal(record.restarts.size, 2);
  noteEdits(record, sized('80Mi'));
  t.strictSame([[...record.restarts.keys()], record.pulls.size], [['b'], 2]);
});
