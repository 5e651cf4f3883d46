/** Runs pytest tests of the official Python client, and of a kopf operator with webhooks. */
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { busyboxImage } from '../../node/images/testing/busybox-image.ts';
import { named, pointerTo, writeLayout } from '../../node/images/testing/images.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { kuorum, startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { copyOf, runs, runsWithCluster } from './run-suite.ts';

t.setTimeout(1_800_000); // the first run fetches the packages; busy machines are slow

async function install(t: Test, ...packages: string[]): Promise<{ folder: string; python: string }> {
  const folder = copyOf(t, 'python');
  await runs(t, folder, 'python3', ['-m', 'venv', 'venv']);
  const python = join(folder, 'venv', 'bin', 'python');
  await runs(t, folder, python, ['-m', 'pip', 'install', '-q', ...packages]);
  return { folder, python };
}

void t.test(
  'an operator with kopf passes its tests under pytest',
  { skip: skipUnlessInstalled('python3', 'openssl') },
  async (t) => {
    const { folder, python } = await install(t, '-r', 'requirements.txt');
    t.match(await runsWithCluster(t, folder, [python, '-m', 'pytest', '-q']), /^3 passed/m);
  },
);

const skip = ociMissing() ?? skipUnlessInstalled('python3', 'kubectl');
void t.test('release 33 of the official client gets all output of exec, and its end', { skip }, async (t) => {
  const { folder, python } = await install(t, 'kubernetes==33.1.0');
  process.env['KUORUM_IMAGES'] = join(folder, 'images');
  const cluster = await startCluster({ replicas: 1, nodes: 1, runtime: 'oci' });
  t.teardown(() => cluster.destroy());
  const image = 'kuorum.test/busybox:1';
  const busybox = await busyboxImage();
  await writeLayout(join(folder, 'layout'), [pointerTo(busybox, named(image))], [busybox]);
  t.match(await kuorum(['image', 'load', join(folder, 'layout')]), { code: 0 });
  await cluster.kubectl(['run', 'shell', `--image=${image}`, '--image-pull-policy=Never', '--', 'sleep', '3600']);
  await cluster.kubectl(['wait', 'pod/shell', '--for=condition=Ready', '--timeout=5m']);
  await runs(t, folder, python, ['exec_calls.py'], { KUBECONFIG: cluster.kubeconfig });
});
