import t from 'tap';
import { shuffled } from '../../base/testing/shuffled.ts';
import { eventOf } from '../testing/problems-in.ts';
import { EventNotes } from './event-notes.ts';

void t.test('Events of the same second are kept in the order of their last write, however they arrive', async (t) => {
  const versions = Array.from({ length: 25 }, (_, i) => String(90 + i));
  const events = versions.map((resourceVersion) => {
    const event = eventOf('Pod/web', resourceVersion, '');
    return { ...event, metadata: { ...event.metadata, resourceVersion } };
  });
  for (let seed = 1; seed <= 10; seed++) {
    const notes = new EventNotes(() => undefined);
    for (const event of shuffled(events, seed)) notes.put(event);
    const reasons = notes.about('Pod/web').map(({ reason }) => reason);
    t.strictSame(reasons, versions.slice(-20), `seed ${seed}`);
  }
});
