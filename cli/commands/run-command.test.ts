import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { runCommand } from './run-command.ts';

void t.test('runCommand says why a script that exists does not start', async (t) => {
  const script = join(t.testdir({ 'smoke.sh': '#!/bin/sh\r\ntrue\r\n' }), 'smoke.sh');
  await t.rejects(runCommand(script, [], ''), { message: /is not executable/, exitCode: 126 });
  chmodSync(script, 0o755);
  await t.rejects(runCommand(script, [], ''), { message: /Windows line ends/, exitCode: 127 });
});
