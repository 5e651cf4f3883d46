import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { execute, kuorumProgram, startCluster } from '../../testing/local-cluster.ts';
import { findPeer } from '../../testing/peers.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const kubectl = findPeer('kubectl');
const cluster = await startCluster({ replicas: 1, nodes: 0 });
t.teardown(() => cluster.destroy());

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const versionsStoredAs = (storage: string): object[] =>
  Object.entries({ v1: 'seats', v2: 'capacity' }).map(([name, field]) => ({
    name,
    served: true,
    storage: name === storage,
    schema: { openAPIV3Schema: { type: 'object', properties: { [field]: { type: 'integer' } } } },
    selectableFields: [{ jsonPath: `.${field}` }],
  }));

void t.test('an object of an earlier storage version needs the conversion webhook', async (t) => {
  const names = { plural: 'trains', kind: 'Train' };
  const spec = { group: 'example.com', scope: 'Cluster', names, versions: versionsStoredAs('v1') };
  await cluster.request('POST', definitions, { body: { metadata: { name: 'trains.example.com' }, spec } });
  const body = { apiVersion: 'example.com/v1', kind: 'Train', metadata: { name: 'one' }, seats: 41 };
  const create = () => cluster.request('POST', '/apis/example.com/v1/trains', { body });
  await eventually('the train is created', async () => (await create()).status === 201);
  const clientConfig = { service: { namespace: 'default', name: 'absent' } };
  const conversion = { strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig } };
  await cluster.request('PATCH', `${definitions}/trains.example.com`, {
    body: { spec: { conversion, versions: versionsStoredAs('v2') } },
    contentType: 'application/merge-patch+json',
  });

  await t.test('why reports that no client can list its kind', async (t) => {
    t.match(await cluster.tryRun('why'), {
      code: 1,
      stdout: /trains.example.com cannot be listed[^]*conversion webhook/,
    });
  });

  await t.test('a replay shows its stored fields', { skip: kubectl === undefined && 'needs kubectl' }, async (t) => {
    const file = join(t.testdir(), 'recording.tgz');
    await cluster.run('record', file);
    const get = [kubectl!, 'get', '--raw', '/apis/example.com/v2/trains/one'];
    const { command, args, env } = kuorumProgram(['replay', file, '--', ...get]);
    t.match(await execute(command, args, { env }), { stdout: /"seats":41/, stderr: /stored version: v1 or v2/ });
  });
});
