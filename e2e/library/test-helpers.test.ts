/** Tests the library's helpers that read, change and wait for objects, so that users need no Kubernetes client. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type { V1Deployment } from '@kubernetes/client-node';
import type * as library from '../../library/types.ts';
import { kuorum } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // generous, because busy machines are slow; it only has to catch a hang

await kuorum(['--version']); // the first command builds dist/
const path = fileURLToPath(new URL('../../dist/library.cjs', import.meta.url));
const { startCluster } = createRequire(import.meta.url)(path) as typeof library;

const deploymentOf = (name: string, more: object = {}): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'main', image: 'web' }], ...more },
    },
  },
});
const inShop = { namespace: 'shop' };
const longWait = { timeoutMs: 120_000 };

void t.test('the helpers read, change and wait for objects', async (t) => {
  const cluster = await startCluster();
  t.teardown(() => cluster.stop());
  const web = deploymentOf('web');
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }, web);
  const ready = await cluster.waitFor(web, 'Available', longWait);
  t.equal(ready.kind, 'Deployment');

  await cluster.patch('deployment/web', { spec: { replicas: 3 } }, inShop);
  await cluster.waitFor('deploy/web', { status: { readyReplicas: 3 } }, { ...inShop, ...longWait });
  const pods = await cluster.list('pods', { ...inShop, labelSelector: 'app=web' });
  t.equal(pods.length, 3);
  t.hasStrict(await cluster.get(`pod/${pods[0]?.metadata.name}`, inShop), {
    kind: 'Pod',
    status: { phase: 'Running' },
  });
  await t.rejects(cluster.get('deployment/none', inShop), { code: 404, reason: 'NotFound' });
  await t.rejects(cluster.get('deploment/web'), {
    message: 'the API has no resource deploment. Did you mean deployment?',
  });

  await cluster.delete(web);
  await cluster.delete(web);
  await cluster.waitUntilGone(web, longWait);
  const noPods = async (): Promise<boolean> => (await cluster.list('pods', inShop)).length === 0;
  t.equal(await cluster.waitUntil(noPods, longWait), true);

  await t.test('the timeout error of waitFor says why the object is not ready', async (t) => {
    const stuck = deploymentOf('stuck', { nodeSelector: { disk: 'ssd' } });
    await cluster.apply(stuck);
    await cluster.waitUntil(async () =>
      (await cluster.list('events', inShop)).some(({ reason }) => reason === 'FailedScheduling'),
    );
    await cluster.waitFor(stuck, ({ status }) => JSON.stringify(status).includes('MinimumReplicas'), longWait);
    const error = await cluster.waitFor(stuck, 'Available', { timeoutMs: 100 }).then(String, String);
    t.match(error, /^Error: Deployment stuck is not as expected after 100 ms: Available is False \(MinimumReplicas/);
    t.match(error, /\nproblems:\n {2}✗ deployment\/stuck cannot start: no node has the label disk=ssd/);
    t.match(error, /\nobject:\n {2}apiVersion: apps\/v1\n/);
    const file = join(t.testdir(), 'failed.tgz');
    await cluster.record(file);
    t.equal(readFileSync(file).readUInt16BE(), 0x1f8b, 'the recording is gzipped');
    await t.rejects(cluster.record(join(file, 'below-a-file.tgz')), { message: /failed\.tgz/ });
    t.match(error, /\nevents:\n(.*\n)* {2}\d+[sm] ago {2}Warning {2}FailedScheduling {2}Pod stuck-\w+-\w+: /);
  });

  await t.test('the timeout error of waitFor hides the values of Secrets', async (t) => {
    const metadata = { name: 'login' };
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data: { password: btoa('opensesame') } };
    const command = ['sh', '-c', 'echo using opensesame; sleep infinity'];
    const containers = [{ name: 'main', image: 'busybox', command, envFrom: [{ secretRef: metadata }] }];
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } };
    await cluster.apply(secret, pod);
    await cluster.waitFor(pod, 'Ready', longWait);
    const errorOf = (target: object) => cluster.waitFor(target, 'Never', { timeoutMs: 0 }).then(String, String);
    const log = await cluster.waitUntil(async () => /\nlog of login\/main:\n(.*)/.exec(await errorOf(pod))?.[1]);
    t.equal(log, '  using (hidden)');
    t.match(await errorOf(secret), /\n {4}password: \(hidden, 10 bytes/);
  });
});

void t.test('the library reports wrong options and invalid objects', async (t) => {
  const warnings: string[] = [];
  const listen = ({ message }: Error): void => void warnings.push(message);
  process.on('warning', listen);
  t.teardown(() => void process.off('warning', listen));
  const warned = async (call: Promise<unknown>): Promise<string[]> => {
    await call;
    await new Promise(setImmediate);
    return warnings.splice(0);
  };
  const starting = startCluster({ controllers: false, replica: 3, flags: { 'kube-apisever': {} } } as object);
  const cluster = await starting;
  t.teardown(() => cluster.stop());
  t.strictSame(await warned(starting), [
    'startCluster() has no option "replica" (did you mean replicas?)',
    'startCluster() has no option "kube-apisever" (did you mean kube-apiserver?)',
  ]);
  const web = deploymentOf('web');
  await t.rejects(cluster.apply(web), { code: 404, reason: 'NotFound', message: /^Deployment web: namespaces "shop"/ });
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }, web);
  await t.rejects(cluster.apply(deploymentOf('web', { restartPolicy: 'Often' })), { code: 422, reason: 'Invalid' });
  const unknownField = { code: 400, reason: 'BadRequest', message: /hostnam/ };
  await t.rejects(cluster.apply(deploymentOf('web', { hostnam: 'a' })), unknownField);
  await t.rejects(cluster.apply({ ...web, kind: 'Deploy' }), { code: 404, reason: 'NotFound' });
  await t.rejects(cluster.apply([web]), /takes no array/);
  await t.rejects(cluster.apply(new URL('file:///web.yaml')), /takes no URL/);

  await t.test('misspelt options and fields, and an ignored status, cause warnings', async (t) => {
    t.strictSame(await warned(cluster.waitFor(web, {}, { timeout: 1 } as object)), [
      'waitFor() has no option "timeout" (did you mean timeoutMs?)',
    ]);
    t.strictSame(await warned(cluster.list('pods', { selector: 'a=b' } as object)), [
      'list() has no option "selector", only namespace, labelSelector, fieldSelector',
    ]);
    t.strictSame(await warned(cluster.patch(web, { spec: { replica: 3 } })), ['unknown field "spec.replica"']);
    t.strictSame(await warned(cluster.patch(web, { spec: { größe: 3 } })), ['unknown field "spec.größe"']);
    const advice = 'the API ignores `status` in this request; use setStatus()';
    t.strictSame(await warned(cluster.patch(web, { status: { replicas: 2 } })), [`Deployment shop/web: ${advice}`]);
    t.strictSame(await warned(cluster.apply({ ...web, status: { replicas: 2 } })), [`Deployment web: ${advice}`]);
  });

  await t.test('an object from get() can be applied even after the stored object was changed or deleted', async (t) => {
    const read = await cluster.get<V1Deployment>(web);
    t.type(read.metadata?.creationTimestamp satisfies string | undefined, 'string');
    const { status } = await cluster.setStatus(web, { replicas: 2, readyReplicas: 1 });
    t.strictSame(status, { replicas: 2, readyReplicas: 1 });
    await cluster.apply({ ...read, spec: { ...read.spec, replicas: 5 } });
    const changed = await cluster.waitUntil(async () => (await cluster.list('deployments')).at(0));
    t.strictSame([changed.spec.replicas, changed.status], [5, status]);
    await cluster.delete(web);
    t.strictSame(await warned(cluster.apply(read)), []);
    t.equal((await cluster.get(web)).spec.replicas, 2);
    await t.rejects(cluster.setStatus('deployment/none', {}), { code: 404, reason: 'NotFound' });
  });

  await t.test('a wait finds an object whose name has the operators of a field selector', async (t) => {
    const metadata = { name: 'cn=dev,ou=shop' };
    const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata };
    await cluster.apply(role);
    t.hasStrict(await cluster.waitFor(role, {}), { metadata });
  });

  await t.test('a name such as book/one follows a CRD that returns with another version and scope', async (t) => {
    const empty = await cluster.snapshot();
    for (const [version, scope] of Object.entries({ v1: 'Namespaced', v2: 'Cluster' })) {
      const schema = { openAPIV3Schema: { type: 'object' } };
      const versions = [{ name: version, served: true, storage: true, schema }];
      const apiVersion = `example.com/${version}`;
      await cluster.apply(
        {
          apiVersion: 'apiextensions.k8s.io/v1',
          kind: 'CustomResourceDefinition',
          metadata: { name: 'books.example.com' },
          spec: { group: 'example.com', scope, names: { kind: 'Book', plural: 'books' }, versions },
        },
        { apiVersion, kind: 'Book', metadata: { name: 'one' } },
      );
      t.hasStrict(await cluster.waitFor('book/one', {}), { apiVersion });
      await cluster.restore(empty);
    }
  });
});

void t.test('at the first snapshot, each namespace has its default ServiceAccount and root CA ConfigMap', async (t) => {
  const cluster = await startCluster({ nodes: 0 });
  t.teardown(() => cluster.stop());
  await cluster.snapshot();
  const count = async (resource: string, name: string): Promise<number> =>
    (await cluster.list(resource, { fieldSelector: `metadata.name=${name}` })).length;
  const counts = await Promise.all([count('serviceaccounts', 'default'), count('configmaps', 'kube-root-ca.crt')]);
  const { length } = await cluster.list('namespaces');
  t.strictSame(counts, [length, length]);
});
