import { execFileSync } from 'node:child_process';
import t from 'tap';
import { kubeconfigLine } from './kubeconfig-line.ts';

void t.test('the printed line makes kubectl read the file, whatever its path', (t) => {
  const kubectl = '#!/bin/sh\necho "${2:-${KUBECONFIG%%:*}}"\n';
  const folder = t.testdir({ kubectl });
  for (const file of ['/a/kubeconfig', "/it's $HOME/kubeconfig", "/10:30 o'clock/kubeconfig"]) {
    const script = `chmod +x kubectl; PATH=$PWD:$PATH\n${kubeconfigLine(file)}\nkubectl`;
    t.equal(execFileSync('sh', ['-c', script], { cwd: folder, encoding: 'utf8' }), `${file}\n`);
  }
  t.end();
});
