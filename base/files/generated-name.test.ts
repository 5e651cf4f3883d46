import { randomBytes, randomUUID } from 'node:crypto';
import t from 'tap';
import { isGeneratedName } from './generated-name.ts';

void t.test('isGeneratedName accepts UUIDs, digests and random ids, but no name that a user would choose', (t) => {
  const hex = (bytes: number): string => randomBytes(bytes).toString('hex');
  for (const name of [randomUUID(), hex(8), hex(32), `.${hex(32)}.old-${hex(4)}`]) t.ok(isGeneratedName(name), name);
  for (const name of ['web', 'nginx.yaml', '.git', 'cafe', '20270109120000.jpg', '2027-01-09-12-00', 'storage'])
    t.notOk(isGeneratedName(name), name);
  t.end();
});
