import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { runCommand } from './run-command.ts';

void t.test('runCommand says why a script that exists does not start', async (t) => {
  const script = join(t.testdir({ 'smoke.sh': '#!/bin/sh\r\ntrue\r\n' }), 'smoke.sh');
  await t.rejects(runCommand(script, [], ''), { message: /is not executable/, exitCode: 126 });
  chmodSync(script, 0o755);
  await t.rejects(runCommand(script, [], ''), { message: /Windows line ends/, exitCode: 127 });
});

void t.test(
  "runCommand keeps kubectl's cache beside the kubeconfig, unless the user has chosen a folder",
  async (t) => {
    const folder = t.testdir();
    const cacheFolder = async () => {
      await runCommand('sh', ['-c', 'printf %s "$KUBECACHEDIR" > "$KUBECONFIG"'], join(folder, 'config'));
      return readFileSync(join(folder, 'config'), 'utf8');
    };
    process.env['KUBECACHEDIR'] = '/chosen';
    t.equal(await cacheFolder(), '/chosen');
    delete process.env['KUBECACHEDIR'];
    t.equal(await cacheFolder(), join(folder, 'cache'));
  },
);
