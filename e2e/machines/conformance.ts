/**
 * Runs conformance tests on two machines with one node each. Each machine is simulated by Linux namespaces on this
 * host. Needs root. The options are those of `npm run conformance`:
 *
 *     node e2e/machines/conformance.ts --all --focus sig-network --lanes 4 --out FILE
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildConformanceImages } from '../conformance/images.ts';
import { joinBy, longTimeoutsYaml } from '../testing/machine-session.ts';
import { startMachines } from '../testing/test-machines.ts';

const { machines, stop } = await startMachines('a', 'b');
const { a, b } = machines;
try {
  await a.ok('cat >cluster.yaml; kuorum up --detach', `replicas: 1\nnodes: {count: 1}\n${longTimeoutsYaml}`);
  await joinBy(a, b);
  const images = await buildConformanceImages(join(a.home, 'images'));
  execFileSync('chmod', ['-R', 'a+rX', images]);
  await a.ok(`kuorum image load ./${relative(a.home, images)}; kubectl config view --flatten >kubeconfig`);
  const suite = [...process.execArgv, fileURLToPath(new URL('../conformance/start.ts', import.meta.url))];
  const options = ['--kubeconfig', join(a.home, 'kubeconfig'), ...process.argv.slice(2)];
  const run = spawn('nsenter', ['-t', String(a.pid), '-n', process.execPath, ...suite, ...options], {
    stdio: 'inherit',
  });
  process.exitCode = ((await once(run, 'exit')) as [number | null])[0] ?? 1;
} finally {
  await stop();
}
