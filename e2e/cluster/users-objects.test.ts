/** No object that a user stores or deletes may keep a cluster from starting, because kubectl could not undo it then. */
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { startCluster } from '../../testing/local-cluster.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const admission = '/apis/admissionregistration.k8s.io/v1';
const dns = '/api/v1/namespaces/kube-system/services/kube-dns';
const metadata = { name: 'mistake' };
const rules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] }];
const webhook = {
  name: 'gone.example.com',
  admissionReviewVersions: ['v1'],
  sideEffects: 'None',
  clientConfig: { service: { name: 'gone', namespace: 'default' } },
  rules,
};

/** for each mistake, its objects by the path of their collection */
const mistakes: Record<string, Record<string, object>> = {
  'a quota': { '/api/v1/namespaces/kube-system/resourcequotas': { spec: { hard: { services: '0' } } } },
  'a policy that refuses every write': {
    [`${admission}/validatingadmissionpolicies`]: {
      spec: { matchConstraints: { resourceRules: rules }, validations: [{ expression: 'false' }] },
    },
    [`${admission}/validatingadmissionpolicybindings`]: {
      spec: { policyName: 'mistake', validationActions: ['Deny'] },
    },
  },
  'a webhook whose Service is gone': { [`${admission}/validatingwebhookconfigurations`]: { webhooks: [webhook] } },
};

const cluster = await startCluster({ replicas: 1, nodes: 1 });
t.teardown(() => cluster.destroy());

const exists = async (path: string) => (await cluster.request('GET', path)).status === 200;

for (const [name, objects] of Object.entries(mistakes)) {
  void t.test(`a cluster starts despite ${name}, and up names what it cannot create`, async (t) => {
    t.equal((await cluster.request('DELETE', dns)).status, 200);
    for (const [path, object] of Object.entries(objects))
      t.equal((await cluster.request('POST', path, { body: { metadata, ...object } })).status, 201);
    await eventually('every quota is in force', async () => {
      const limits = await cluster.kubectl([
        'get',
        'quota',
        '-A',
        '-o',
        'jsonpath={range .items[*]}[{.status.hard}]{end}',
      ]);
      return !limits.includes('[]');
    });
    await cluster.run('down');
    const { code, stdout, stderr } = await cluster.tryRun('up', '--detach');
    t.equal(code, 0, stderr);
    t.match(stdout + stderr, /Warning: .*(mistake|gone\.example\.com)/);
    for (const path of Object.keys(objects)) t.equal((await cluster.request('DELETE', `${path}/mistake`)).status, 200);
    await eventually('up creates the Service', () => cluster.run('up', '--detach').then(() => exists(dns)), 120_000);
  });
}

void t.test('up, why and doctor name a policy that refuses the writes of nodes and controllers', async (t) => {
  const resourceRules = [{ ...rules[0], resources: ['nodes/status', 'leases'] }];
  const objects = {
    validatingadmissionpolicies: { matchConstraints: { resourceRules }, validations: [{ expression: 'false' }] },
    validatingadmissionpolicybindings: { policyName: 'mistake', validationActions: ['Deny'] },
  };
  await cluster.run('stop', 'node-1');
  const unready = { body: { status: { conditions: null } }, contentType: 'application/merge-patch+json' };
  t.equal((await cluster.request('PATCH', '/api/v1/nodes/node-1/status', unready)).status, 200);
  for (const [kind, spec] of Object.entries(objects))
    t.equal((await cluster.request('POST', `${admission}/${kind}`, { body: { metadata, spec } })).status, 201);
  await cluster.run('down');
  const said = async (...words: string[]) => Object.values(await cluster.tryRun(...words)).join();
  t.match(await said('up', '--detach'), /node-1 cannot start, because writes of its Node are refused: .*'mistake'/);
  const blocked = /kube-scheduler[^]*rites of its Lease are refused \(.*'mistake'/;
  t.match(await said('why'), blocked);
  t.match(await said('doctor'), blocked);
  for (const kind of Object.keys(objects))
    t.equal((await cluster.request('DELETE', `${admission}/${kind}/mistake`)).status, 200);
  await eventually('the cluster heals', async () => (await cluster.tryRun('why')).code === 0, 120_000);
});

void t.test('a running cluster restores deleted system objects and node labels', async (t) => {
  const trust = '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication';
  const uidOf = async (path: string) => (await cluster.request('GET', path)).json.metadata?.uid;
  const deleted = new Map<string, string | undefined>();
  for (const path of ['/api/v1/namespaces/kube-node-lease', trust]) {
    deleted.set(path, await uidOf(path));
    t.equal((await cluster.request('DELETE', path)).status, 200);
  }
  const patch = { body: { metadata: { labels: null } }, contentType: 'application/merge-patch+json' };
  t.equal((await cluster.request('PATCH', '/api/v1/nodes/node-1', patch)).status, 200);
  for (const [path, uid] of deleted)
    await eventually(`${path} is back`, async () => ![uid, undefined].includes(await uidOf(path)), 120_000);
  const labels = async () => (await cluster.request('GET', '/api/v1/nodes/node-1')).json.metadata?.labels;
  await eventually('the labels are back', async () => (await labels())?.['kubernetes.io/os'] !== undefined, 120_000);
});
