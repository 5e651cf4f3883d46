import { writeFileSync } from 'node:fs';
import t from 'tap';
import { checkCommand } from './check-command.ts';

void t.test('checkCommand() reports why a program cannot be started', async (t) => {
  t.chdir(t.testdir({ folder: {} }));
  writeFileSync('plain', '#!/bin/sh\n');
  for (const [name, text] of Object.entries({ good: '#!/bin/sh\n', crlf: '#!/bin/sh\r\n', odd: '#!/no/such -u\n' }))
    writeFileSync(name, text, { mode: 0o755 });
  for (const command of [[], ['sh'], ['./good'], [process.execPath]]) t.doesNotThrow(() => checkCommand(command));
  for (const [program, message] of Object.entries({
    './plain': './plain is not executable. Run: chmod +x ./plain',
    good: 'good: command not found. For the file in this folder, write ./good',
    absent: /^absent: command not found$/,
    './absent': './absent: command not found',
    './folder': './folder is not a file',
    './crlf': './crlf has Windows line ends',
    './odd': './odd needs the interpreter /no/such, which does not exist',
  }))
    t.throws(() => checkCommand([program]), { message });
});
