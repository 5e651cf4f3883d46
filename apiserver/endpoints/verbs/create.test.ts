import t from 'tap';
import type { JobSpec } from '../../../api/types/batch-v1.ts';
import type { ObjectMeta } from '../../../api/types/meta-v1.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { startTestServer } from '../../../testing/api-server.ts';
import type { RestAnswer } from '../../../client/rest-client.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';
const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const jobs = '/apis/batch/v1/namespaces/default/jobs';
const containers = [{ name: 'a', image: 'busybox' }];
const job = {
  metadata: { generateName: 'nightly-' },
  spec: { template: { spec: { restartPolicy: 'Never', containers } } },
};

void t.test('generateName sets the name before other fields are derived from it', async (t) => {
  const etcd = new MemoryEtcd().client();
  let taken = '';
  const server = await startTestServer({
    etcdClient: {
      ...etcd,
      // another client takes the first name that the server tries for a Job
      write: async (request) => {
        const puts = request.operations.flatMap((operation) => ('put' in operation ? [operation.put.key] : []));
        const key = puts.find((put) => put.includes('/jobs/'));
        if (key !== undefined && taken === '') {
          taken = key.split('/').at(-1) ?? '';
          await etcd.write(request);
        }
        return etcd.write(request);
      },
    },
  });
  t.teardown(() => server.stop());
  const { admin } = server;

  await t.test('a Job gets another generated name if the first is taken', async (t) => {
    const made = await admin.request('POST', jobs, { body: job });
    t.equal(made.status, 201);
    const { metadata = {}, spec } = made.json as { metadata?: ObjectMeta; spec: JobSpec };
    t.match(metadata.name ?? '', /^nightly-[a-z0-9]{5}$/);
    t.not(metadata.name, taken);
    t.match(taken, /^nightly-/);
    t.match(spec.template?.metadata?.labels, {
      'job-name': metadata.name,
      'batch.kubernetes.io/job-name': metadata.name,
      'controller-uid': metadata.uid,
    });
    t.strictSame(spec.selector?.matchLabels, { 'batch.kubernetes.io/controller-uid': metadata.uid });
  });

  await t.test('a Namespace has its generated name in the label kubernetes.io/metadata.name', async (t) => {
    const made = await admin.request('POST', '/api/v1/namespaces', { body: { metadata: { generateName: 'team-' } } });
    const { name, labels } = made.json.metadata as { name: string; labels: object };
    t.match(name, /^team-/);
    t.strictSame(labels, { 'kubernetes.io/metadata.name': name });
  });
});

void t.test('POST of an existing name reports whether the object is being deleted', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const definition = {
    metadata: { name: 'things.example.com', finalizers: ['example.com/hold'] },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'things', kind: 'Thing' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
    },
  };
  const cases: [path: string, body: { metadata: { name: string } }, of: string][] = [
    [configMaps, { metadata: { name: 'held', finalizers: ['example.com/hold'] } as { name: string } }, 'configmaps'],
    [definitions, definition, 'customresourcedefinitions.apiextensions.k8s.io'],
  ];
  for (const [path, body, of] of cases) {
    const { name } = body.metadata;
    t.equal((await admin.request('POST', path, { body })).status, 201);
    const conflict = { status: 409, json: { reason: 'AlreadyExists', message: `${of} "${name}" already exists` } };
    t.match(await admin.request('POST', path, { body }), conflict);
    await admin.request('DELETE', `${path}/${name}`);
    const message = `object is being deleted: ${of} "${name}" already exists`;
    t.match(await admin.request('POST', path, { body }), { status: 409, json: { ...conflict.json, message } });
    const dryRun = await admin.request('POST', `${path}?dryRun=All`, { body });
    t.match(dryRun, { status: 409, json: { message, details: { name } } });
  }
});

void t.test('POST refuses a resourceVersion, except in a dry run', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const create = (resourceVersion: string, query = '', name = 'a'): Promise<RestAnswer> => {
    const body = { metadata: { name, resourceVersion } };
    return server.admin.request('POST', `/api/v1/namespaces/default/configmaps${query}`, { body });
  };
  const message = 'resourceVersion should not be set on objects to be created';
  t.match(await create('7'), { status: 500, json: { message } });
  t.equal((await create('7', '?dryRun=All')).status, 201, 'a dry run accepts it');
  t.equal((await create('7', '', 'A b')).status, 422, 'validation errors come first');
  t.equal((await create('0')).status, 201, '0 counts as unset');
});

void t.test('an empty dryRun parameter is invalid', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const body = { metadata: { name: 'a' } };
  t.equal((await server.admin.request('POST', `${configMaps}?dryRun=`, { body })).status, 422);
  t.equal((await server.admin.request('POST', configMaps, { body })).status, 201);
  t.equal((await server.admin.request('DELETE', `${configMaps}/a?dryRun`)).status, 422);
});
