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
