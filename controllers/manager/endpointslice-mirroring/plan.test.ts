import t from 'tap';
import type { Endpoints, EndpointSubset, Service } from '../../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { countInvalid, countSkipped, isMirrored, planMirror } from './plan.ts';

const endpoints = (subsets: EndpointSubset[], metadata = {}): Endpoints => ({
  metadata: { name: 'db', namespace: 'n', uid: 'u', labels: { team: 'x' }, ...metadata },
  subsets,
});
const addresses = (count: number, first = 0) =>
  Array.from({ length: count }, (_, i) => ({ ip: `10.${(first + i) >> 16}.${((first + i) >> 8) & 255}.${i & 255}` }));
const sql = [{ port: 5432, protocol: 'TCP' }];
const named = (slices: EndpointSlice[]): EndpointSlice[] =>
  slices.map(({ metadata, ...slice }, i) => ({ ...slice, metadata: { ...metadata, name: `db-${i}` } }));
const shapeOf = (slices: EndpointSlice[]) =>
  slices.map(({ metadata, addressType, ports, endpoints: list }) =>
    [metadata?.name ?? 'new', addressType, ports?.[0]?.port ?? 'no port', list?.length].join(' '),
  );

void t.test('isMirrored is true for Endpoints that users maintain', (t) => {
  const service = (spec = {}): Service => ({ metadata: { name: 'db' }, spec });
  const cases: [name: string, endpoints: Endpoints | undefined, service: Service | undefined, mirrored: boolean][] = [
    ['the Service has no selector', endpoints([]), service(), true],
    ['the Service has a selector', endpoints([]), service({ selector: { app: 'a' } }), false],
    ['without a service', endpoints([]), undefined, false],
    ['the Endpoints are deleted', undefined, service(), false],
    [
      'with the skip-mirror label',
      endpoints([], { labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } }),
      service(),
      false,
    ],
    [
      'the Endpoints are a leader election lock',
      endpoints([], { annotations: { 'control-plane.alpha.kubernetes.io/leader': '{}' } }),
      service(),
      false,
    ],
  ];
  for (const [name, object, owner, mirrored] of cases) t.equal(isMirrored(object, owner), mirrored, name);
  t.end();
});

void t.test('planMirror skips addresses that are invalid in an EndpointSlice', (t) => {
  const kept = endpoints([
    { addresses: [{ ip: '127.0.0.1' }, { ip: '10.0.0.1' }], notReadyAddresses: [{ ip: '::1' }] },
  ]);
  t.hasStrict(planMirror(kept, []).create, [{ endpoints: [{ addresses: ['10.0.0.1'] }] }]);
  t.equal(countInvalid(kept), 2);
  t.end();
});

void t.test('planMirror keeps one slice for each set of ports and address type', (t) => {
  const two = endpoints([
    {
      addresses: [{ ip: '10.0.0.1', nodeName: 'n1' }, { ip: 'fd00::1' }],
      notReadyAddresses: [{ ip: '10.0.0.2' }],
      ports: sql,
    },
    { addresses: [{ ip: '10.0.0.1' }], ports: [{ name: 'web', port: 80 }] },
    { addresses: [{ ip: '10.0.0.3' }], ports: sql },
  ]);
  const first = planMirror(two, []);
  t.strictSame(shapeOf(first.create), ['new IPv4 5432 3', 'new IPv6 5432 1', 'new IPv4 80 1']);
  t.hasStrict(first.create[0]?.endpoints, [
    { addresses: ['10.0.0.1'], conditions: { ready: true }, nodeName: 'n1' },
    { addresses: ['10.0.0.2'], conditions: { ready: false } },
    { addresses: ['10.0.0.3'], conditions: { ready: true } },
  ]);
  const existing = named(first.create);
  t.strictSame(planMirror(two, existing), { create: [], update: [], remove: [] }, 'nothing to do');
  const moved = planMirror(endpoints([{ addresses: addresses(2), ports: [{ port: 90 }] }]), existing);
  t.strictSame(
    [shapeOf(moved.create), shapeOf(moved.update), shapeOf(moved.remove)],
    [[], ['db-0 IPv4 90 2'], ['db-1 IPv6 5432 1', 'db-2 IPv4 80 1']],
    'an obsolete slice is reused instead of creating a new one',
  );
  t.end();
});

void t.test('planMirror copies labels and annotations, except last-applied-configuration', (t) => {
  const annotations = { why: 'x', 'kubectl.kubernetes.io/last-applied-configuration': '{}' };
  const object = endpoints([{ addresses: addresses(1), ports: sql }], { annotations });
  const [slice] = planMirror(object, []).create;
  t.strictSame(slice?.metadata, {
    generateName: 'db-',
    namespace: 'n',
    labels: {
      team: 'x',
      'kubernetes.io/service-name': 'db',
      'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io',
    },
    annotations: { why: 'x' },
    ownerReferences: [
      { apiVersion: 'v1', kind: 'Endpoints', name: 'db', uid: 'u', controller: true, blockOwnerDeletion: true },
    ],
  });
  const changed = planMirror(
    endpoints(object.subsets ?? [], { annotations: { why: 'y' } }),
    named([slice as EndpointSlice]),
  );
  t.hasStrict(changed.update, [{ metadata: { name: 'db-0', annotations: { why: 'y' } } }]);
  t.end();
});

void t.test('planMirror copies up to a thousand addresses of a subset, ready ones first', (t) => {
  const many = endpoints([{ addresses: addresses(900), notReadyAddresses: addresses(300, 1024), ports: sql }]);
  const [slice] = planMirror(many, []).create;
  t.equal(slice?.endpoints?.length, 1000);
  t.equal(slice?.endpoints?.filter(({ conditions }) => conditions?.ready).length, 900);
  t.equal(countSkipped(many), 200);
  t.end();
});

void t.test('planMirror lists a repeated address once, with the readiness of its last entry', (t) => {
  const subset = { addresses: addresses(2), ports: sql };
  const { create } = planMirror(endpoints([subset, { ...subset, notReadyAddresses: addresses(1) }]), []);
  t.strictSame(
    create[0]?.endpoints?.map(({ conditions }) => conditions?.ready),
    [false, true],
  );
  t.end();
});
