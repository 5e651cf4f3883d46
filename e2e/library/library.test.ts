/** Tests the built library, which users import in their test suites. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type { Test } from 'tap';
import { processStateOf } from '../../base/system/process-table.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { configMaps, deployments, leases } from '../../client/resources.ts';
import { withClusterLock } from '../../cluster/members/changes/cluster-lock.ts';
import { noteEnd, stateOf } from '../../cluster/processes/processes.ts';
import { loadState } from '../../cluster/state/layout/state.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient } from '../../client/types.ts';
import type * as library from '../../library/types.ts';
import { execute, kuorum } from '../../testing/local-cluster.ts';
import { sleep } from '../../base/clock.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

await kuorum(['--version']); // the first command builds dist/
const path = fileURLToPath(new URL('../../dist/library.cjs', import.meta.url));
const { startCluster } = createRequire(import.meta.url)(path) as typeof library;

const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'books.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'books', singular: 'book', kind: 'Book' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', properties: { pages: { type: 'integer' } } } },
      },
    ],
  },
};
const book = { apiVersion: 'example.com/v1', kind: 'Book', metadata: { name: 'one', namespace: 'shop' }, pages: 7 };
const web = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'web' }] } },
  },
};

function clientOf(test: Test, { kubeconfig }: library.RunningCluster): KubeClient {
  const client = createKubeClient(loadKubeconfig(kubeconfig));
  test.teardown(() => client.close());
  return client;
}

void t.test('startCluster starts a cluster with manifests from a folder, and leaves nothing behind', async (t) => {
  const folder = join(t.testdir(), 'manifests');
  mkdirSync(folder);
  // in the order of the file names, the Book comes before the Namespace and the CRD that it depends on
  writeFileSync(join(folder, 'a.json'), JSON.stringify(book));
  writeFileSync(join(folder, 'b.yaml'), `apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n---\n`);
  writeFileSync(join(folder, 'c.yml'), JSON.stringify(definition));
  const cluster = await startCluster();
  t.teardown(() => cluster.stop());
  const client = clientOf(t, cluster);
  await cluster.apply(folder, web);
  const books = '/apis/example.com/v1/namespaces/shop/books/one';
  t.match(await client.request('GET', books), { pages: 7 });
  await cluster.apply({ ...book, pages: 8 });
  t.match(await client.request('GET', books), { pages: 8 });
  await eventually('the Deployment has a pod that runs', async () => {
    const { status } = await client.resource(deployments).get('web', 'default');
    return status?.availableReplicas === 1;
  });

  const unknown = { apiVersion: 'example.com/v2', kind: 'Book', metadata: { name: 'two' } };
  await t.rejects(cluster.apply(unknown), { message: 'Book two: the API has no Book in example.com/v2' });
  const absent = { code: 404, message: /^deployments\.apps "late" not found$/ };
  await t.rejects(cluster.get('deployment/late'), absent);
  await t.rejects(cluster.patch('deployment/late', {}), absent);
  await t.rejects(cluster.setStatus('deployment/late', {}), absent);
  await t.rejects(cluster.apply(join(folder, 'none')), { name: 'UserError', message: /none: no such file or folder/ });
  await t.rejects(cluster.apply(undefined as never), { name: 'TypeError', message: /an argument is undefined$/ });
  const waiting = t.rejects(cluster.waitFor('deployment/late', 'Available'), {
    message: /^the cluster has ended: stop\(\)/,
  });
  await cluster.stop();
  await waiting;
  t.notOk(existsSync(cluster.dataDir));
  await t.rejects(cluster.apply(web), { message: 'the cluster has ended' });
});

void t.test('with controllers: false, only the API server runs, and it accepts pods at once', async (t) => {
  const flags = { 'kube-apiserver': { 'runtime-config': 'batch/v1=false' } };
  const cluster = await startCluster({ controllers: false, flags });
  t.teardown(() => cluster.stop());
  const client = clientOf(t, cluster);
  const { template } = web.spec;
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'own' } };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'pod', namespace: 'own' }, spec: template.spec };
  await cluster.apply(pod, namespace);
  const { items } = await client.resource(leases).list({ namespace: 'kube-system' });
  t.notOk(items.some(({ metadata }) => /^kube-(controller-manager|scheduler)$/.test(metadata?.name ?? '')));
  t.match(await client.request('GET', '/api/v1/nodes'), { items: { length: 0 } });
  await t.rejects(client.request('GET', '/apis/batch/v1'), { code: 404 }, 'the flag has disabled batch/v1');
});

void t.test('startCluster refuses impossible options, and leaves no folder', async (t) => {
  await t.rejects(startCluster({ replicas: 2 }), { message: /^replicas must be one of 1, 3, 5, 7/ });
  await t.rejects(startCluster({ dataDir: path }), { name: 'UserError', message: /is a file, but must be a folder/ });
  await t.rejects(startCluster({ runtime: 'docker' }), {
    message: /^runtime must be auto, oci, simulated or a socket/,
  });
});

void t.test('startCluster refuses a wrong choice of controllers or processes', async (t) => {
  const start = async (options: object): Promise<void> => (await startCluster(options)).stop();
  const flags = { 'kube-controller-manager': { controllers: '*,-jobs' } };
  const unknown = { name: 'UserError', message: /^"jobs" is not in the list of known controllers: [\w, -]+$/ };
  await t.rejects(start({ flags }), unknown);
  await t.rejects(start({ flags, separateProcesses: true }), unknown);
  await t.rejects(start({ controllers: '*,-job' }), /true or false, not "\*,-job"\. .*'kube-controller-manager'/);
  await t.rejects(start({ separateProcesses: 'true' }), /separateProcesses must be true or false, not "true"$/);
});

void t.test('startCluster warns about flags that have no effect', async (t) => {
  const warnings: string[] = [];
  const collect = ({ message }: Error): void => void warnings.push(message);
  process.on('warning', collect);
  t.teardown(() => void process.off('warning', collect));
  const flags = { 'kube-controller-manager': { controllers: 'job' }, 'kube-scheduler': { 'scheduler-name': 'mine' } };
  await (await startCluster({ controllers: false, flags })).stop();
  t.strictSame(warnings, [
    'flags.kube-controller-manager has no effect with `controllers: false`',
    'flags.kube-scheduler has no effect with `controllers: false`',
  ]);
});

void t.test('a cluster of three replicas works while its leader is dead, paused or cut off', async (t) => {
  const cluster = await startCluster({ replicas: 3, nodes: 0 });
  t.teardown(() => cluster.stop());
  const client = clientOf(t, cluster);
  const write = (name: string): Promise<unknown> =>
    eventually(`${name} is written`, () =>
      client
        .resource(configMaps)
        .create({ metadata: { name, namespace: 'default' } })
        .then(
          () => true,
          () => false,
        ),
    );
  const killed = await cluster.killLeader();
  await write('killed');
  await cluster.start(killed);
  for (const call of ['pause', 'resume', 'start'] as const) {
    const result: Promise<unknown> = cluster[call]('node1');
    await t.rejects(result, { message: /^unknown component "node1". Choose one of replica-1, / }, call);
  }
  const paused = await cluster.pause();
  await write('paused');
  await cluster.resume(paused);
  const cutOff = await cluster.partition();
  await write('cut-off');
  await cluster.heal(cutOff);
  await Promise.all([cluster.scale({ replicas: 1 }), cluster.scale({ nodes: 0 })]); // the second keeps one replica
  await write('alone');
  await t.rejects(cluster.partition('replica-1'), { message: /^a partition needs/ });
  await t.rejects(cluster.partition('replica-4'), { message: 'there is no replica "replica-4"' });
  await t.rejects(cluster.clock.advance('1h'), { message: /^only a cluster in a single process has a clock/ });
});

void t.test('a cluster stops when the program that started it ends, even by SIGKILL', async (t) => {
  const program = `require(${JSON.stringify(path)}).startCluster({ nodes: 0 }).then((cluster) => {
    console.log(cluster.dataDir); setInterval(() => {}, 1000);
  })`;
  const child = spawn(process.execPath, ['-e', program], { stdio: ['ignore', 'pipe', 'inherit'] });
  t.teardown(() => child.kill('SIGKILL'));
  const [output] = (await once(child.stdout, 'data')) as [Buffer];
  const dataDir = output.toString().trim();
  t.match(readFileSync(join(dataDir, 'kubeconfig'), 'utf8'), /server: https:\/\/127\.0\.0\.1:/);
  child.kill('SIGKILL');
  await eventually('its folder is gone', () => Promise.resolve(!existsSync(dataDir)));
  t.equal(processStateOf(child.pid ?? 0), 'gone');
});

void t.test('startCluster rejects if the cluster’s process is killed during the start', async (t) => {
  const program = `
    const starting = require(${JSON.stringify(path)}).startCluster({ nodes: 0 });
    const stop = () => require('node:child_process').spawnSync('pkill', ['-P', String(process.pid)]);
    setTimeout(stop, 400);
    starting.catch((error) => console.log(error.message));`;
  const { stdout } = await execute(process.execPath, ['-e', program]);
  t.match(stdout, /^the cluster has ended: /);
});

void t.test('the paths of a cluster are absolute, even if TMPDIR is relative', async (t) => {
  const program = `require(${JSON.stringify(path)}).startCluster({ controllers: false }).then(async (cluster) => {
    process.chdir('/');
    console.log([cluster.kubeconfig, cluster.dataDir].every((path) => fs.existsSync(path)));
    await cluster.stop();
  })`;
  const options = { cwd: t.testdir({ rel: {} }), env: { TMPDIR: 'rel' } };
  t.hasStrict(await execute(process.execPath, ['-e', program], options), { code: 0, stdout: 'true\n' });
});

void t.test('a cluster with an explicit dataDir keeps its data after it stops', async (t) => {
  const dataDir = join(t.testdir(), 'kept');
  const first = await startCluster({ dataDir });
  t.teardown(() => first.stop());
  await first.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'kept' } });
  await first.stop();
  const second = await startCluster({ dataDir, controllers: false });
  t.teardown(() => second.stop());
  t.equal((await second.list('nodes')).length, 1, 'a kept cluster keeps its nodes without controllers too');
  t.hasStrict(await clientOf(t, second).resource(configMaps).get('kept', 'default'), { metadata: { name: 'kept' } });
  const warned = new Promise((resolve) => process.once('warning', resolve));
  await (await startCluster({ dataDir })).stop();
  t.match(await warned, { message: /is already running/ });
});

void t.test('startCluster first finishes a stop that an interrupted command has begun', async (t) => {
  const dataDir = join(t.testdir(), 'kept');
  const first = await startCluster({ dataDir, nodes: 0, separateProcesses: true });
  t.teardown(() => first.stop());
  const layout = loadState(dataDir);
  const { pid } = stateOf(layout, 'replica-1');
  await first.pause('replica-1'); // so that it is still stopping when the next start begins
  noteEnd(layout, 'replica-1', { isStopping: true });
  process.kill(pid!, 'SIGTERM');
  const second = await startCluster({ dataDir });
  t.equal(processStateOf(pid!), 'gone');
  await t.resolves(second.list('namespaces'));

  const { stopping } = await withClusterLock(dataDir, async () => {
    const stopping = second.stop();
    await sleep(300);
    t.equal(stateOf(layout, 'front').state, 'running', 'a stop takes the lock, so that no start can overlap with it');
    return { stopping };
  });
  await stopping;
});
