/** Server-side apply as kubectl and @kubernetes/client-node use it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CoreV1Api, KubeConfig, KubernetesObjectApi, PatchStrategy } from '@kubernetes/client-node';
import t from 'tap';
import { startTestServer } from '../../testing/api-server.ts';
import { findPeer } from '../../testing/peers.ts';
import { execute } from '../../testing/local-cluster.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const kubectl = findPeer('kubectl');

const deployment = (image: string, replicas = 1): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    replicas,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image }] } },
  },
});

const configMap = (data: object): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'conf', namespace: 'default' },
  data,
});

void t.test('kubectl apply --server-side', { skip: kubectl === undefined && 'kubectl is not installed' }, async (t) => {
  const server = await startTestServer();
  t.teardown(server.stop);
  const folder = temporaryFolder(t);
  const env = { KUBECONFIG: await server.kubeconfig(), HOME: folder };
  const run = (line: string) => execute(kubectl ?? '', line.split(' '), { env, cwd: folder });
  const write = (name: string, manifest: object): void => writeFileSync(join(folder, name), JSON.stringify(manifest));
  write('web.json', deployment('nginx:1'));

  await t.test('apply creates an object, records its field managers, and can be repeated', async (t) => {
    t.match(await run('apply --server-side -f web.json'), { stdout: 'deployment.apps/web serverside-applied\n' });
    const shown = await run('get deployment web -o yaml --show-managed-fields');
    t.match(shown.stdout, /managedFields:\n {2}- apiVersion: apps\/v1\n {4}fieldsType: FieldsV1\n/);
    t.match(shown.stdout, /k:\{"name":"web"\}/);
    t.match(shown.stdout, /manager: kubectl\n {4}operation: Apply/);
    t.notMatch((await run('get deployment web -o yaml')).stdout, /managedFields/);
    t.equal((await run('apply --server-side -f web.json')).code, 0);
  });

  await t.test('apply names the conflicting manager, and takes over the fields when forced', async (t) => {
    t.equal((await run('scale deployment web --replicas=5')).code, 0);
    const refused = await run('apply --server-side -f web.json');
    t.equal(refused.code, 1);
    t.match(refused.stderr, /conflict with "kubectl" with subresource "scale" using apps\/v1: \.spec\.replicas/);
    t.match(refused.stderr, /command with the `--force-conflicts` flag/);
    const other = await run('apply --server-side --field-manager=other -f web.json');
    t.match(other.stderr, /\.spec\.replicas/);
    t.equal((await run('apply --server-side --force-conflicts -f web.json')).code, 0);
    t.equal((await run('get deployment web -o jsonpath={.spec.replicas}')).stdout, '1');
  });

  await t.test('diff shows what an apply would change, and changes nothing', async (t) => {
    t.hasStrict(await run('diff --server-side --force-conflicts -f web.json'), { code: 0, stdout: '' });
    write('web.json', deployment('nginx:2'));
    const diff = await run('diff --server-side -f web.json');
    t.equal(diff.code, 1, diff.stderr);
    t.match(diff.stdout, /-\s+- image: nginx:1\n\+\s+- image: nginx:2/);
    t.equal((await run('get deployment web -o jsonpath={..image}')).stdout, 'nginx:1');
  });

  await t.test('server-side apply takes over an object that client-side apply created', async (t) => {
    write('conf.json', configMap({ a: '1', b: '1' }));
    t.match(await run('apply -f conf.json'), { stdout: 'configmap/conf created\n' });
    t.match((await run('apply view-last-applied configmap/conf')).stdout, /a: "1"\n {2}b: "1"/);
    write('conf.json', configMap({ a: '2' }));
    const moved = await run('apply --server-side -f conf.json');
    t.equal(moved.code, 0, moved.stderr);
    t.match((await run('apply view-last-applied configmap/conf')).stdout, /data:\n {2}a: "2"\nkind/);
    const { json } = await server.admin.request('GET', '/api/v1/namespaces/default/configmaps/conf');
    t.strictSame(
      json['data'],
      { a: '2' },
      'a field that the manifest omits is removed, even though client-side apply set it',
    );
    t.strictSame(
      json.metadata?.managedFields?.map(({ manager, operation }) => `${manager} ${operation}`).sort(),
      ['kubectl Apply', 'kubectl-last-applied Apply'],
      'no client-side apply entry is left; kubectl-last-applied owns the last-applied annotation',
    );
    t.equal((await run('apply -f conf.json')).code, 0, 'client-side apply works again');
  });

  await t.test('a server-side dry run shows the result, and stores nothing', async (t) => {
    write('conf.json', configMap({ a: '3' }));
    const dry = await run('apply --server-side --force-conflicts --dry-run=server -o json -f conf.json');
    t.equal((JSON.parse(dry.stdout) as { data: { a: string } }).data.a, '3');
    t.equal((await run('get configmap conf -o jsonpath={.data.a}')).stdout, '2');
  });
});

void t.test('@kubernetes/client-node applies an object, and overrides a conflict only when forced', async (t) => {
  const server = await startTestServer();
  t.teardown(server.stop);
  const config = new KubeConfig();
  config.loadFromFile(await server.kubeconfig());
  const objects = KubernetesObjectApi.makeApiClient(config);
  const apply = (data: object, manager: string, force?: boolean): Promise<object> =>
    objects.patch(configMap(data), undefined, undefined, manager, force, PatchStrategy.ServerSideApply);
  t.hasStrict(await apply({ a: '1' }, 'one'), { data: { a: '1' } });
  await t.rejects(apply({ a: '2' }, 'two'), { code: 409 });
  t.hasStrict(await apply({ a: '2' }, 'two', true), { data: { a: '2' } });
  const read = await config.makeApiClient(CoreV1Api).readNamespacedConfigMap({ name: 'conf', namespace: 'default' });
  t.hasStrict(read.metadata?.managedFields, [{ manager: 'two', operation: 'Apply' }]);
});
