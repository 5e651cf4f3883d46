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
