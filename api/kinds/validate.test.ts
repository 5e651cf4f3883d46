import t from 'tap';
import { errorText } from '../meta/field-error.ts';
import type { GroupVersionKind } from '../schema/schema.ts';
import { completeObject, errorsOfNew, gvkOf, meta, podWith, type Json } from './testing/complete-object.ts';
import { allKinds } from './all-kinds.ts';
import { validateUpdate } from './validate.ts';

void t.test('validation of ConfigMaps and Secrets checks keys, size and types', (t) => {
  const secret = gvkOf('Secret');
  const config = gvkOf('ConfigMap');
  const tls = completeObject(secret, { type: 'kubernetes.io/tls', data: { 'tls.crt': '' } });
  t.strictSame(errorsOfNew(secret, tls), ['data[tls.key]: Required value']);
  t.strictSame(
    errorsOfNew(
      secret,
      completeObject(secret, { type: 'kubernetes.io/dockerconfigjson', data: { '.dockerconfigjson': 'eA==' } }),
    ).length,
    1,
  );
  const withDockerConfig = (json: string) =>
    errorsOfNew(
      secret,
      completeObject(secret, { type: 'kubernetes.io/dockerconfigjson', data: { '.dockerconfigjson': btoa(json) } }),
    );
  t.strictSame(withDockerConfig('null'), []);
  t.match(withDockerConfig('true').join(), /cannot unmarshal bool into/);
  t.strictSame(errorsOfNew(config, completeObject(config, { data: { '..a': '', b: '' }, binaryData: { b: '' } })), [
    'data[..a]: Invalid value: "..a": must not start with \'..\'',
    'data[b]: Invalid value: "b": duplicate of key present in binaryData',
  ]);
  const big = completeObject(config, { data: { a: 'x'.repeat(1024 * 1024 + 1) } });
  t.strictSame(errorsOfNew(config, big), ['[]: Too long: may not be more than 1048576 bytes']);
  const opaque = completeObject(secret, { data: { a: 'YQ==' }, immutable: true });
  const changed = completeObject(secret, { data: { a: 'Yg==' }, immutable: true, type: 'x/y' });
  t.strictSame(validateUpdate(secret, changed, opaque).map(errorText), [
    'type: Invalid value: "x/y": field is immutable',
    'data: Forbidden: field is immutable when `immutable` is set',
  ]);
  t.end();
});

void t.test('validation reports invalid metadata on create and update', (t) => {
  const config = gvkOf('ConfigMap');
  const withMeta = (metadata: Json): Json => completeObject(config, {}, metadata);
  const owner = { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: 'u', controller: true };
  const cases: [name: string, metadata: Json, errors: string[]][] = [
    ['no name', { namespace: 'n' }, ['metadata.name: Required value: name or generateName is required']],
    [
      'two controllers',
      { ...meta, ownerReferences: [owner, { ...owner, name: 'q' }] },
      [
        'metadata.ownerReferences: Invalid value: [{"apiVersion":"v1","kind":"Pod","name":"p","uid":"u","controller":true},{"apiVersion":"v1","kind":"Pod","name":"q","uid":"u","controller":true}]: Only one reference can have Controller set to true. Found "true" in references for Pod/p and Pod/q',
      ],
    ],
    [
      'owner without uid',
      { ...meta, ownerReferences: [{ ...owner, uid: '' }] },
      ['metadata.ownerReferences[0].uid: Required value: must not be empty'],
    ],
    [
      'finalizer',
      { ...meta, finalizers: ['x'] },
      [
        'metadata.finalizers[0]: Invalid value: "x": name is neither a standard finalizer name nor is it fully qualified',
      ],
    ],
    [
      'annotations too large',
      { ...meta, annotations: { a: 'x'.repeat(256 * 1024) } },
      ['metadata.annotations: Too long: may not be more than 262144 bytes'],
    ],
  ];
  for (const [name, metadata, errors] of cases) t.strictSame(errorsOfNew(config, withMeta(metadata)), errors, name);
  const now = withMeta({ ...meta, name: 'y', resourceVersion: '', finalizers: ['a/b'] });
  const old = withMeta({ ...meta, deletionTimestamp: '2026-01-01T00:00:00Z' });
  t.strictSame(validateUpdate(config, now, old).map(errorText), [
    'metadata.finalizers: Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers []string{"a/b"}',
    'metadata.resourceVersion: Invalid value: "": must be specified for an update',
    'metadata.name: Invalid value: "y": field is immutable',
    'metadata.deletionTimestamp: Invalid value: "": field is immutable',
  ]);
  t.end();
});

void t.test('validation reports invalid endpoints, leases, events, nodes and namespaces', (t) => {
  const cases: [name: string, gvk: GroupVersionKind, object: Json, errors: string[]][] = [
    [
      'an EndpointSlice endpoint without an address',
      gvkOf('EndpointSlice', 'discovery.k8s.io'),
      completeObject(gvkOf('EndpointSlice', 'discovery.k8s.io'), {
        addressType: 'IPv4',
        endpoints: [{ addresses: [] }],
      }),
      ['endpoints[0].addresses: Required value: must contain at least 1 address'],
    ],
    [
      'an EndpointSlice address of the wrong IP family',
      gvkOf('EndpointSlice', 'discovery.k8s.io'),
      completeObject(gvkOf('EndpointSlice', 'discovery.k8s.io'), {
        addressType: 'IPv4',
        endpoints: [{ addresses: ['::2'] }],
      }),
      ['endpoints[0].addresses: Invalid value: "::2": must be an IPv4 address'],
    ],
    [
      'loopback endpoint',
      gvkOf('Endpoints'),
      completeObject(gvkOf('Endpoints'), { subsets: [{ addresses: [{ ip: '127.0.0.1' }] }] }),
      [
        'subsets[0].addresses[0].ip: Invalid value: "127.0.0.1": may not be in the loopback range (127.0.0.0/8, ::1/128)',
      ],
    ],
    [
      'lease',
      gvkOf('Lease', 'coordination.k8s.io'),
      completeObject(gvkOf('Lease', 'coordination.k8s.io'), { spec: { leaseDurationSeconds: 0 } }),
      ['spec.leaseDurationSeconds: Invalid value: 0: must be greater than 0'],
    ],
    [
      'event',
      gvkOf('Event'),
      completeObject(gvkOf('Event'), { involvedObject: { namespace: 'other' } }),
      ['involvedObject.namespace: Invalid value: "other": does not match event.namespace'],
    ],
    [
      'node taints',
      gvkOf('Node'),
      completeObject(gvkOf('Node'), { spec: { taints: [{ key: 'a', effect: 'X' }] } }, { name: 'n' }),
      [
        'metadata.taints[0].effect: Unsupported value: "X": supported values: "NoSchedule", "PreferNoSchedule", "NoExecute"',
      ],
    ],
    [
      'a Namespace with metadata.namespace set',
      gvkOf('Namespace'),
      completeObject(gvkOf('Namespace'), {}, { name: 'n', namespace: 'm' }),
      ['metadata.namespace: Forbidden: not allowed on this type'],
    ],
  ];
  for (const [name, gvk, subject, errors] of cases) t.strictSame(errorsOfNew(gvk, subject), errors, name);
  t.end();
});

void t.test('no kind accepts a new finalizer while the object is being deleted', async (t) => {
  const accepting = allKinds
    .filter(({ info }) => info.verbs.includes('update'))
    .filter(({ info }) => {
      const old = completeObject(info, {}, { ...meta, deletionTimestamp: '2026-01-02T03:04:05Z' });
      const object = { ...old, metadata: { ...(old['metadata'] as Json), finalizers: ['example.com/late'] } };
      return !validateUpdate(info, object, old).some((error) => errorText(error).includes('no new finalizers'));
    });
  t.strictSame(
    accepting.map(({ info }) => `${info.group}/${info.version} ${info.kind}`),
    [],
  );
});

void t.test('an update refuses the same invalid values as a create, unless they are already stored', (t) => {
  const cases: [group: string, kind: string, valid: Json, mistake: Json][] = [
    ['', 'Node', {}, { spec: { podCIDR: '10.0.0.0' } }],
    [
      'storage.k8s.io',
      'StorageClass',
      { provisioner: 'a' },
      { allowedTopologies: [{ matchLabelExpressions: [{ key: 'a' }] }] },
    ],
    ['node.k8s.io', 'RuntimeClass', { handler: 'a' }, { overhead: { podFixed: { cpu: '-1' } } }],
    ['node.k8s.io', 'RuntimeClass', { handler: 'a' }, { scheduling: { nodeSelector: { 'a b': 'c' } } }],
  ];
  for (const [group, kind, valid, mistake] of cases) {
    const gvk = { group, version: 'v1', kind };
    const metadata = { name: 'a', resourceVersion: '1' };
    const old = completeObject(gvk, { metadata, ...valid });
    const invalid = completeObject(gvk, { metadata, ...valid, ...mistake });
    const errors = errorsOfNew(gvk, invalid);
    t.equal(errors.length, 1, kind);
    t.strictSame(validateUpdate(gvk, invalid, old).map(errorText), errors);
    t.strictSame(validateUpdate(gvk, invalid, invalid), []);
  }
  t.end();
});

void t.test('a Lease accepts a finalizer without a domain', (t) => {
  const lease = gvkOf('Lease', 'coordination.k8s.io');
  t.strictSame(errorsOfNew(lease, completeObject(lease, {}, { ...meta, finalizers: ['cleanup'] })), []);
  t.end();
});

void t.test('the name of a CSI driver in a volume is limited in bytes, as elsewhere', (t) => {
  const pod = podWith({ volumes: [{ name: 'v', csi: { driver: 'é'.repeat(32) } }] });
  t.equal(errorsOfNew(gvkOf('Pod'), pod)[0], 'spec.volumes[0].csi.driver: Too long: may not be more than 63 bytes');
  t.end();
});

void t.test('a ResourceClaimTemplate reports its annotations before its labels, as in Kubernetes', (t) => {
  const gvk = gvkOf('ResourceClaimTemplate', 'resource.k8s.io');
  const template = completeObject(gvk, { spec: { metadata: { labels: { '-': '' }, annotations: { '-': '' } } } });
  const fields = errorsOfNew(gvk, template).map((text) => text.split(':')[0]);
  t.strictSame(fields, ['spec.metadata.annotations', 'spec.metadata.labels']);
  t.end();
});

void t.test('every stored kind refuses a name that no URL can reach, and invalid labels', (t) => {
  const accepted = allKinds
    .filter(({ info }) => info.verbs.includes('delete'))
    .flatMap(({ info }) => {
      const metadata = { name: 'a/b', labels: { 'a b': 'c' }, ...(info.namespaced && { namespace: 'default' }) };
      const errors = errorsOfNew(info, completeObject(info, { metadata })).join();
      const unchecked = ['metadata.name', 'metadata.labels'].filter((path) => !errors.includes(path));
      return unchecked.map((path) => `${info.kind} ${info.version}: ${path}`);
    });
  t.strictSame(accepted, []);
  t.end();
});
