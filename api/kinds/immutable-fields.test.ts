import t from 'tap';
import { decodeObject, encodeObject } from '../codec/protobuf.ts';
import { completeObject, gvkOf, type Json } from './testing/complete-object.ts';
import { validateSubresourceUpdate } from './validate.ts';

type Empty = Json | undefined;

const container = { name: 'c', image: 'i' };
const labels = { app: 'a' };
const workload = (spec: Json): Json => ({
  selector: { matchLabels: labels },
  template: { metadata: { labels }, spec },
});
const job = (spec: Json): Json => ({ manualSelector: true, ...workload({ ...spec, restartPolicy: 'Never' }) });

function pod(namespaceSelector: Empty, nodeSelector: Empty): Json {
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'zone', namespaceSelector }] };
  return { containers: [container], affinity: { podAffinity }, nodeSelector };
}

const claim = (selector: Empty, limits: Empty): Json => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' }, limits },
  selector,
});

/**
 * Each `spec` sets two immutable fields. Its first argument goes into a field that is a pointer in Kubernetes' Go type,
 * and its second into a map or a struct.
 */
const cases: [kind: string, group: string, subresource: string, spec: (pointer: Empty, plain: Empty) => Json][] = [
  ['Pod', '', '', pod],
  ['Pod', '', '', (...both) => ({ ...pod(...both), schedulingGates: [{ name: 'g' }] })],
  [
    'Pod',
    '',
    'ephemeralcontainers',
    (securityContext, resources) => ({
      containers: [container],
      ephemeralContainers: [{ name: 'e', image: 'i', securityContext, resources }],
    }),
  ],
  ['Job', 'batch', '', (...both) => job(pod(...both))],
  ['Job', 'batch', '', (...both) => ({ ...job(pod(...both)), suspend: true })],
  ['PersistentVolumeClaim', '', '', claim],
  [
    'StatefulSet',
    'apps',
    '',
    (...both) => ({
      ...workload({ containers: [container] }),
      volumeClaimTemplates: [{ metadata: { name: 'v' }, spec: claim(...both) }],
    }),
  ],
];

void t.test('immutability checks treat {} as absent for a Go map or struct, but not for a pointer', (t) => {
  for (const [kind, group, subresource, spec] of cases) {
    const gvk = gvkOf(kind, group);
    const object = (pointer?: Json, plain?: Json): Json => completeObject(gvk, { spec: spec(pointer, plain) });
    const errors = (now: Json, old: Json): unknown[] => validateSubresourceUpdate(gvk, subresource, now, old);
    t.strictSame(errors(object(undefined, {}), object()), [], `${kind}: an empty map or struct is no change`);
    const stored = decodeObject(encodeObject(object({}, {}), gvk));
    t.strictSame(errors(object({}), stored), [], `${kind}: a round trip through protobuf is no change`);
    t.equal(errors(object({}), object()).length, 1, `${kind}: setting the pointer to {} is refused`);
    t.equal(errors(object(), object({})).length, 1, `${kind}: unsetting the pointer is refused`);
  }
  t.end();
});

const limited = (memory: string): Json => ({ containers: [{ ...container, resources: { limits: { memory } } }] });
const sizedClaim = (storage: string): Json => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage } },
});
const deviceClaim = (memory: string): Json => ({
  devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'c', capacity: { requests: { memory } } } }] },
});
const sized: [kind: string, group: string, spec: (size: string) => Json][] = [
  ['Pod', '', limited],
  ['Pod', '', (sizeLimit) => ({ containers: [container], volumes: [{ name: 'v', emptyDir: { sizeLimit } }] })],
  ['Job', 'batch', (size) => job(limited(size))],
  ['PersistentVolumeClaim', '', sizedClaim],
  [
    'StatefulSet',
    'apps',
    (size) => ({
      ...workload({ containers: [container] }),
      volumeClaimTemplates: [{ metadata: { name: 'v' }, spec: sizedClaim(size) }],
    }),
  ],
  ['ResourceClaim', 'resource.k8s.io', deviceClaim],
  ['ResourceClaimTemplate', 'resource.k8s.io', (size) => ({ spec: deviceClaim(size) })],
];

function isAllowed(kind: string, group: string, before: Json, now: Json, metadata?: Json): boolean {
  const gvk = gvkOf(kind, group);
  const object = (spec: Json): Json => completeObject(gvk, { spec }, metadata);
  return validateSubresourceUpdate(gvk, '', object(now), object(before)).length === 0;
}

void t.test('immutability checks compare quantities by value, and strings as text', (t) => {
  for (const [kind, group, spec] of sized) {
    const allowed = ['1024Mi', '1073741824', '1G', '2Gi'].filter((size) =>
      isAllowed(kind, group, spec('1Gi'), spec(size)),
    );
    t.strictSame(allowed, ['1024Mi', '1073741824'], kind);
  }
  const selecting = (memory: string): Json => pod(undefined, { memory });
  t.notOk(isAllowed('Pod', '', selecting('1Gi'), selecting('1073741824')));
  t.end();
});

void t.test('the node affinity of a PersistentVolume may change only from a beta label to its GA label', (t) => {
  const spec = (key: string, value = 'a'): Json => ({
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    local: { path: '/a' },
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: [value] }] }] },
    },
  });
  const allows = (before: Json, now: Json): boolean =>
    isAllowed('PersistentVolume', '', before, now, { name: 'x', resourceVersion: '1' });
  const beta = 'failure-domain.beta.kubernetes.io/zone';
  const stable = 'topology.kubernetes.io/zone';
  t.ok(allows(spec(beta), spec(beta)));
  t.ok(allows(spec(beta), spec(stable)));
  t.notOk(allows(spec(stable), spec(beta)));
  t.notOk(allows(spec(beta), spec(stable, 'b')));
  t.notOk(allows(spec(beta), spec('kubernetes.io/os')));
  t.end();
});
