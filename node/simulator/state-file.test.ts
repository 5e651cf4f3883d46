import { join } from 'node:path';
import t from 'tap';
import { StateFile } from './state-file.ts';

void t.test(
  'StateFile.load treats a file damaged by a power failure as absent, and refuses other damage',
  async (t) => {
    const dir = t.testdir({ empty: '', zeros: '{"a":\0\0\0', whole: '{"a":1}', edited: '{a}' });
    for (const name of ['empty', 'zeros', 'absent']) t.equal(await StateFile.load(join(dir, name)), undefined, name);
    t.strictSame(await StateFile.load(join(dir, 'whole')), { a: 1 });
    await t.rejects(StateFile.load(join(dir, 'edited')), /cannot read the runtime's state in .*edited/);
  },
);
