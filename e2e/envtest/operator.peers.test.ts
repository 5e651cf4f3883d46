/** Runs an operator with a webhook from a locally built image, in a cluster with real containers. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { makeImage, named, pointerTo, writeLayout } from '../../node/images/testing/images.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { execute, kuorum, startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(1_800_000); // the first run compiles client-go; busy machines are slow

const skip = ociMissing() ?? skipUnlessInstalled('go', 'kubectl');
const options = { skip, timeout: 1_700_000 };
const source = fileURLToPath(new URL('.', import.meta.url));

const siteOf = (name: string, replicas: number): string =>
  JSON.stringify({ apiVersion: 'example.com/v1', kind: 'Site', metadata: { name }, spec: { replicas } });

async function operatorImage(folder: string): Promise<string> {
  const program = join(folder, 'operator');
  const args = ['-C', source, 'build', '-trimpath', '-ldflags=-s', '-o', program, './operator'];
  const built = await execute('go', args, { env: { CGO_ENABLED: '0' }, timeoutMs: 1_600_000 });
  if (built.code !== 0) throw new Error(built.stderr);
  const file = { path: 'operator', content: await readFile(program), mode: 0o755 };
  const image = makeImage([[file]], { config: { Entrypoint: ['/operator'] } });
  const layout = join(folder, 'layout');
  await writeLayout(layout, [pointerTo(image, named('example.com/site-operator:dev'))], [image]);
  return layout;
}

if (!hasOwnNetwork) void t.test('an operator', options, inOwnNetwork);
else {
  void t.test('an operator serves its webhook and creates pods for its resources', options, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'kuorum-operator-'));
    t.teardown(() => rm(folder, { recursive: true }));
    process.env['KUORUM_IMAGES'] = join(folder, 'images');
    t.match(await kuorum(['image', 'load', await operatorImage(folder)]), { code: 0 });
    const cluster = await startCluster({ replicas: 1, nodes: 2, runtime: 'oci' });
    t.teardown(() => cluster.destroy());
    await cluster.kubectl(['apply', '-f', join(source, 'operator', 'install.yaml')]);
    await cluster.kubectl(['-n', 'operator', 'rollout', 'status', 'deployment/operator', '--timeout=200s']);

    const create = ['create', '-f', '-'];
    let refusal = '';
    await eventually('the webhook refuses', async () => {
      refusal = (await cluster.tryKubectl(create, { input: siteOf('large', 9) })).stderr;
      return refusal.includes('denied the request');
    });
    t.match(refusal, 'admission webhook "sites.example.com" denied the request: too many replicas');
    await cluster.kubectl(create, { input: siteOf('small', 2) });
    const ready = ['get', 'site', 'small', '-o', 'jsonpath={.status.ready}'];
    await eventually('the site is ready', async () => (await cluster.kubectl(ready)) === '2');
    t.match(await cluster.kubectl(['logs', 'deployment/small']), /^Hello from pod small-/);
  });
}
