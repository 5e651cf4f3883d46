import t from 'tap';
import type { Authorizer } from '../../authorization/authorizer.ts';
import { FakeStore } from '../../testing/fake-context.ts';
import { nodeRestriction } from './node-restriction.ts';
import { admissionRequest, admit } from '../testing/admission-request.ts';

const user = { name: 'system:node:n1', groups: ['system:nodes'] };
const nobody: Authorizer = { authorize: () => ({ allowed: false, reason: '' }) };
const owner = { apiVersion: 'v1', kind: 'Node', name: 'n1', uid: 'u1', controller: true };
const mirror = (spec: object = {}, metadata: object = {}) => ({
  metadata: { name: 'p', annotations: { 'kubernetes.io/config.mirror': 'x' }, ownerReferences: [owner], ...metadata },
  spec: { nodeName: 'n1', containers: [{ name: 'c' }], ...spec },
});
const pod = (name: string, nodeName: string) => ({
  metadata: { name, namespace: 'default', uid: `${name}-uid` },
  spec: {
    nodeName,
    serviceAccountName: 'default',
    containers: [{ name: 'c' }],
    volumes: [
      {
        name: 'v',
        projected: {
          sources: [
            { serviceAccountToken: { path: 't', audience: 'vault' } },
            { serviceAccountToken: { path: 'u' } },
            { podCertificate: { signerName: 'example.com/s' } },
          ],
        },
      },
    ],
  },
});

const store = new FakeStore();
store.objects.set('/nodes', [{ metadata: { name: 'n1', uid: 'u1' } }]);
store.objects.set('/pods', [pod('mine', 'n1'), pod('other', 'n2')]);
store.objects.set(
  '/serviceaccounts',
  ['default', 'other'].map((name) => ({ metadata: { name, namespace: 'default', uid: `${name}-uid` } })),
);
const plugin = nodeRestriction(store, nobody);
type Parts = Parameters<typeof admissionRequest>[2];
const run = (resource: string, object: object, parts: Parts = {}): Promise<void> =>
  admit(plugin, admissionRequest(resource, object, { user, ...parts }));

const node = (labels: object = {}, spec: object = {}, name = 'n1') => ({ metadata: { name, labels }, spec });
const token = (name: string, spec: object = {}) => ({
  metadata: { name: 'default' },
  spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid: `${name}-uid` }, ...spec },
});
const lease = 'coordination.k8s.io/leases';
const forToken = { subresource: 'token' };

const certificates = 'certificates.k8s.io/podcertificaterequests';
const certificate = (spec: object = {}) => ({
  metadata: { name: 'r' },
  spec: {
    signerName: 'example.com/s',
    nodeName: 'n1',
    nodeUID: 'u1',
    podName: 'mine',
    podUID: 'mine-uid',
    serviceAccountName: 'default',
    serviceAccountUID: 'default-uid',
    ...spec,
  },
});

const allowed: [title: string, resource: string, object: object, parts?: Parts][] = [
  ['a mirror pod of its own', 'pods', mirror()],
  ['its own Node, with labels that kubelets may set', 'nodes', node({ 'kubernetes.io/hostname': 'n1', a: 'b' })],
  ['the status of its own Node', 'nodes', node({}, {}), { old: node(), subresource: 'status' }],
  ['eviction of a pod of its own', 'pods', { metadata: { name: 'mine' } }, { subresource: 'eviction' }],
  ['a token for a pod of its own', 'serviceaccounts', token('mine'), forToken],
  [
    'a token for an audience that the pod asks for',
    'serviceaccounts',
    token('mine', { audiences: ['vault'] }),
    forToken,
  ],
  ['the status of a pod of its own', 'pods', pod('mine', 'n1'), { old: pod('mine', 'n1'), subresource: 'status' }],
  ['a certificate for a pod of its own', certificates, certificate()],
  ['a request from a user that is not a node', 'pods', pod('x', 'n2'), { user: { name: 'u', groups: [] } }],
];

const refused: [title: string, resource: string, object: object, parts: Parts, why: string][] = [
  [
    'a pod that is not a mirror',
    'pods',
    mirror({}, { annotations: {} }),
    {},
    'pods "p" is forbidden: pod does not have "kubernetes.io/config.mirror" annotation, node "n1" can only create mirror pods',
  ],
  [
    'a mirror pod on another node',
    'pods',
    mirror({ nodeName: 'n2' }),
    {},
    'pods "p" is forbidden: node "n1" can only create pods with spec.nodeName set to itself',
  ],
  [
    'a mirror pod without an owner',
    'pods',
    mirror({}, { ownerReferences: [] }),
    {},
    'pods "p" is forbidden: node "n1" can only create pods with an owner reference set to itself',
  ],
  [
    'a mirror pod with a secret',
    'pods',
    mirror({ volumes: [{ name: 'v', secret: { secretName: 's' } }] }),
    {},
    'pods "p" is forbidden: node "n1" can not create pods that reference secrets',
  ],
  [
    'an update of a pod',
    'pods',
    mirror(),
    { old: mirror() },
    'pods "p" is forbidden: unexpected operation "UPDATE", node "n1" can only create and delete mirror pods',
  ],
  [
    'the status of a pod on another node',
    'pods',
    pod('other', 'n2'),
    { old: pod('other', 'n2'), subresource: 'status' },
    'pods "other" is forbidden: node "n1" can only update pod status for pods with spec.nodeName set to itself',
  ],
  [
    'a change of pod labels through the status subresource',
    'pods',
    mirror({}, { labels: { a: 'b' } }),
    { old: mirror(), subresource: 'status' },
    'pods "p" is forbidden: node "n1" cannot update labels through pod status',
  ],
  [
    'eviction of a pod on another node',
    'pods',
    { metadata: { name: 'other' } },
    { subresource: 'eviction' },
    'pods "other" is forbidden: node n1 can only evict pods with spec.nodeName set to itself',
  ],
  [
    'another node',
    'nodes',
    node({}, {}, 'n2'),
    {},
    'nodes "n2" is forbidden: node "n1" is not allowed to modify node "n2"',
  ],
  [
    'a new Node with labels that only administrators may set',
    'nodes',
    node({ 'node-restriction.kubernetes.io/a': 'b', 'node-role.kubernetes.io/x': '' }),
    {},
    'nodes "n1" is forbidden: node "n1" is not allowed to set the following labels: node-restriction.kubernetes.io/a, node-role.kubernetes.io/x',
  ],
  [
    'an update of Node labels that only administrators may set',
    'nodes',
    node({ 'x.node-restriction.kubernetes.io/a': 'b' }),
    { old: node() },
    'nodes "n1" is forbidden: is not allowed to modify labels: x.node-restriction.kubernetes.io/a',
  ],
  [
    'a change of its own Node’s taints',
    'nodes',
    node(),
    { old: node({}, { taints: [{ key: 'a', effect: 'NoSchedule' }] }) },
    'nodes "n1" is forbidden: node "n1" is not allowed to modify taints',
  ],
  [
    'a lease in another namespace',
    lease,
    { metadata: { name: 'n1' } },
    {},
    'leases.coordination.k8s.io "n1" is forbidden: can only access leases in the "kube-node-lease" system namespace',
  ],
  [
    'a token that is not bound to a pod',
    'serviceaccounts',
    { metadata: { name: 'default' }, spec: {} },
    forToken,
    'serviceaccounts "default" is forbidden: node requested token not bound to a pod',
  ],
  [
    'a token for a pod on another node',
    'serviceaccounts',
    token('other'),
    forToken,
    'serviceaccounts "default" is forbidden: node requested token bound to a pod scheduled on a different node',
  ],
  [
    'a token for an unauthorized audience',
    'serviceaccounts',
    token('mine', { audiences: ['x'] }),
    forToken,
    'serviceaccounts "default" is forbidden: system:node:n1 is not authorized to request tokens for audience "x"',
  ],
  [
    'an update of a claim outside its status',
    'persistentvolumeclaims',
    { metadata: { name: 'c' } },
    { old: { metadata: { name: 'c' } } },
    'persistentvolumeclaims "c" is forbidden: may only update PVC status',
  ],
];

void t.test('NodeRestriction allows a kubelet’s permitted requests', async (t) => {
  for (const [title, resource, object, parts] of allowed) await t.resolves(run(resource, object, parts), title);
});

void t.test('NodeRestriction refuses a kubelet’s other requests', async (t) => {
  for (const [title, resource, object, parts, message] of refused) {
    await t.rejects(run(resource, object, parts), { message, code: 403 }, title);
  }
});

void t.test('NodeRestriction refuses a node user with an empty node name', async (t) => {
  const nameless = { name: 'system:node:', groups: ['system:nodes'] };
  await t.rejects(run('pods', mirror(), { user: nameless }), {
    message: 'pods "p" is forbidden: could not determine node from user "system:node:"',
  });
});

void t.test('a kubelet gets certificates and tokens only for the current pods and accounts of its node', async (t) => {
  const specs: [spec: object, message: RegExp][] = [
    [{ nodeName: 'n2' }, /which is not the requesting node "n1"$/],
    [{ nodeUID: 'old' }, /names node UID "old"/],
    [{ podUID: 'old' }, /names pod UID "old"/],
    [{ serviceAccountUID: 'old' }, /names service account UID "old"/],
    [{ podName: 'gone' }, /pod "gone" named in the PodCertificateRequest is missing$/],
    [{ podName: 'other', podUID: 'other-uid' }, /is not running on node "n1"/],
    [{ serviceAccountName: 'other', serviceAccountUID: 'other-uid' }, /differs from running pod/],
    [{ signerName: 'example.com/other' }, /does not mount a podCertificate projected volume/],
  ];
  for (const [spec, message] of specs) await t.rejects(run(certificates, certificate(spec)), { message });
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'mine', uid: 'old' };
  await t.rejects(run('serviceaccounts', token('mine', { boundObjectRef }), forToken), {
    message: /does not match the UID in record/,
  });
  await t.rejects(run('serviceaccounts', token('mine', { audiences: ['vault', 'other'] }), forToken), {
    message: /0 or 1 audiences$/,
  });
});
