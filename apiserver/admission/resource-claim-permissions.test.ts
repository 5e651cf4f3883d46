import t from 'tap';
import type { ResourceClaim } from '../../api/types/resource-v1.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { resourceClaimPermissions } from './resource-claim-permissions.ts';
import { admissionRequest, admit } from './testing/admission-request.ts';

const device = { driver: 'gpu.example.com', pool: 'p', device: 'd' };
const allocation = {
  devices: { results: [{ request: 'r', ...device }] },
  nodeSelector: { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] }] },
};
const reported = { allocation, devices: [device] };
const specOf = (more = {}) => ({ devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'c', ...more } }] } });

/** Changes a claim's status as the service account of a pod on `node`. The account has only `permission`. */
function change(permission: string, node: string, before: object, now: object): Promise<void> {
  const authorizer: Authorizer = {
    authorize: (_, { verb, subresource, name }) => ({
      allowed: `${verb} ${subresource} ${name}`.trim() === permission,
      reason: '',
    }),
  };
  const extra = { 'authentication.kubernetes.io/node-name': [node] };
  const request = admissionRequest(
    'resource.k8s.io/resourceclaims',
    { metadata: { name: 'c' }, status: now },
    { old: { status: before }, subresource: 'status', user: { name: 'system:serviceaccount:a:b', groups: [], extra } },
  );
  return admit(resourceClaimPermissions({} as ObjectStore, authorizer), { ...request, verb: 'patch' });
}

void t.test('allocating and freeing devices needs the resourceclaims/binding permission', async (t) => {
  await t.resolves(change('patch binding', 'n1', {}, { allocation }));
  await t.resolves(change('patch binding', 'n1', reported, {}));
  await t.rejects(change('update binding', 'n1', {}, { allocation }), {
    code: 422,
    message: /requires resource="resourceclaims\/binding", verb="patch" permission/,
  });
});

void t.test('updating a device’s status needs a permission for its driver and node', async (t) => {
  const local = 'associated-node:patch driver gpu.example.com';
  await t.resolves(change(local, 'n1', { allocation }, reported));
  await t.resolves(change('arbitrary-node:patch driver gpu.example.com', 'n2', { allocation }, reported));
  await t.resolves(change('', 'n2', reported, reported));
  await t.rejects(change(local, 'n2', { allocation }, reported), { code: 422, message: /cannot arbitrary-node:patch/ });
  await t.rejects(change('arbitrary-node:patch driver other', 'n1', reported, { allocation }), { code: 422 });
});

void t.test('ResourceClaims on a running API server', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const path = '/apis/resource.k8s.io/v1/namespaces/default';
  const post = (resource: string, name: string, spec: object) =>
    server.admin.request('POST', `${path}/${resource}`, { body: { metadata: { name }, spec } });
  const patch = (at: string, body: object) =>
    server.admin.request('PATCH', at, { body, contentType: 'application/merge-patch+json' });

  await t.test('freeing a device drops its status', async (t) => {
    await post('resourceclaims', 'a', specOf());
    const held = await patch(`${path}/resourceclaims/a/status`, { status: reported });
    t.equal((held.json as ResourceClaim).status?.devices?.length, 1);
    const freed = await patch(`${path}/resourceclaims/a/status`, { status: { allocation: null } });
    t.strictSame([freed.status, freed.json['status']], [200, {}]);
  });

  await t.test('admin access needs a label on the namespace', async (t) => {
    const spec = specOf({ adminAccess: true });
    const codes = async (): Promise<number[]> => [
      (await post('resourceclaims', 'b', spec)).status,
      (await post('resourceclaimtemplates', 'b', { spec })).status,
    ];
    t.strictSame(await codes(), [422, 422]);
    const labels = { 'resource.kubernetes.io/admin-access': 'true' };
    await patch('/api/v1/namespaces/default', { metadata: { labels } });
    t.strictSame(await codes(), [201, 201]);
  });
});
