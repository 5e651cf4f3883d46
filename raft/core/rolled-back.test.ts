// Rule: if a majority has lost committed entries, a member that still has them never follows the new leader.
import t from 'tap';
import { LogConflictError } from './errors.ts';
import { emptyConfState, MemoryStorage } from './memory-storage.ts';
import { defaultMemberConfig } from './testing/member.ts';
import { RawNode } from './raw-node.ts';
import type { Entry } from './types.ts';

const entriesOf = (terms: readonly number[]): Entry[] =>
  terms.map((term, i) => ({ index: i + 1, term, type: 'normal', data: new Uint8Array() }));

void t.test('every append that shows a conflict with a committed entry stops the member, and no other does', (t) => {
  const own = [1, 1, 2, 2, 2];
  for (let committed = 0; committed <= own.length; committed++) {
    for (let shared = 0; shared <= own.length; shared++) {
      const ofLeader = entriesOf([...own.slice(0, shared), 3, 3]);
      for (let index = 0; index < ofLeader.length; index++) {
        const storage = new MemoryStorage({ ...emptyConfState, voters: ['1', '2', '3'] });
        storage.append(entriesOf(own));
        storage.setHardState({ term: 2, vote: '', commit: committed });
        const node = new RawNode({ ...defaultMemberConfig, id: '1', storage, applied: 0 });
        const logTerm = ofLeader[index - 1]?.term ?? 0;
        const append = () =>
          node.step({ type: 'app', from: '2', to: '1', term: 3, index, logTerm, entries: ofLeader.slice(index) });
        const name = `committed ${committed}, shared ${shared}, after ${index}`;
        if (shared < committed && index <= committed) t.throws(append, LogConflictError, name);
        else t.doesNotThrow(append, name);
      }
    }
  }
  t.end();
});
