import { mkdirSync, symlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import t from 'tap';
import { linkFileOf } from '../state/config/machine-table.ts';
import { invitationsIn } from './invitations.ts';

void t.test('a folder of invitations that cannot be read does not count as empty, which closes the port', (t) => {
  const dataDir = t.testdir();
  t.strictSame(invitationsIn(dataDir), []);
  const folder = linkFileOf(dataDir, 'invitations');
  mkdirSync(dirname(folder));
  symlinkSync(folder, folder);
  t.throws(() => invitationsIn(dataDir), { code: 'ELOOP' });
  t.end();
});
