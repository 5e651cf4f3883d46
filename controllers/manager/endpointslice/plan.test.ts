import t from 'tap';
import type { Pod, Service } from '../../../api/types/core-v1.ts';
import { desiredEndpoints } from '../endpoints/plan.ts';
import { planSlices } from './plan.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';

const service = (spec: Partial<NonNullable<Service['spec']>> = {}): Service => ({
  metadata: { name: 's', namespace: 'n', uid: 'u', labels: { team: 'x' } },
  spec: {
    selector: { app: 'a' },
    ipFamilies: ['IPv4'],
    ports: [{ name: 'web', port: 80, targetPort: 'http' }],
    ...spec,
  },
});

interface PodFacts {
  ready?: boolean;
  terminating?: boolean;
  port?: number;
  phase?: string;
  ip?: string;
}

const pod = (
  i: number,
  {
    ready = true,
    terminating = false,
    port = 8080,
    phase = 'Running',
    ip = `10.0.${i >> 8}.${i & 255}`,
  }: PodFacts = {},
): Pod => ({
  metadata: { name: `p${i}`, namespace: 'n', uid: `u${i}`, ...(terminating ? { deletionTimestamp: 'x' } : {}) },
  spec: { nodeName: 'node', containers: [{ name: 'c', ports: [{ name: 'http', containerPort: port }] }] },
  status: { phase, podIP: ip, conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }] },
});

const node = () => ({ metadata: { labels: { 'topology.kubernetes.io/zone': 'z1' } } });
const plan = (s: Service, pods: Pod[], existing: EndpointSlice[] = []) =>
  planSlices(s, pods, existing, { nodeOf: node });
const named = (slices: EndpointSlice[]): EndpointSlice[] =>
  slices.map((slice, i) => ({ ...slice, metadata: { ...slice.metadata, name: `s-${i}` } }));

void t.test('an invalid address does not affect the other endpoints', (test) => {
  const refused = ['127.0.0.1', '0.0.0.0', '169.254.1.1', '224.0.0.1', '010.0.0.1', 'none', '::1', 'fe80::1', '::'];
  const mapped = '::ffff:10.0.0.9';
  const pods = [pod(1), ...[...refused, mapped].map((ip, i) => pod(i + 2, { ip })), pod(50, { ip: 'FD00:0::1' })];
  const both = service({ ipFamilies: ['IPv4', 'IPv6'] });
  const addresses = plan(both, pods).create.flatMap(({ endpoints }) => endpoints?.flatMap((e) => e.addresses));
  test.strictSame(addresses, ['10.0.0.1', 'fd00::1']);
  const { subsets } = desiredEndpoints(service(), pods, undefined);
  test.strictSame(
    subsets?.map((subset) => subset.addresses?.map(({ ip }) => ip)),
    [['10.0.0.1']],
  );
  const onHost = pod(1, { ip: '127.0.0.1' });
  const [alone] = plan(service(), [onHost]).create;
  test.strictSame(alone?.endpoints, [], 'the slice is empty if the only pod has a loopback address');
  const dual = { ...onHost, status: { ...onHost.status, podIPs: [{ ip: '127.0.0.1' }, { ip: '10.0.0.7' }] } };
  test.hasStrict(plan(service(), [dual]).create[0]?.endpoints, [{ addresses: ['10.0.0.7'] }]);
  test.end();
});

void t.test('planSlices derives the conditions of an endpoint from the state of its pod', (test) => {
  const cases: [string, Service, Pod, object | undefined][] = [
    ['ready', service(), pod(1), { ready: true, serving: true, terminating: false }],
    ['not ready', service(), pod(1, { ready: false }), { ready: false, serving: false, terminating: false }],
    [
      'terminating and serving',
      service(),
      pod(1, { terminating: true }),
      { ready: false, serving: true, terminating: true },
    ],
    [
      'an unready pod with publishNotReadyAddresses',
      service({ publishNotReadyAddresses: true }),
      pod(1, { ready: false }),
      { ready: true, serving: false },
    ],
    ['finished', service(), pod(1, { phase: 'Succeeded' }), undefined],
    ['without an address', service(), pod(1, { ip: '' }), undefined],
    ['an address of another IP family', service(), pod(1, { ip: 'fd00::1' }), undefined],
  ];
  for (const [name, s, p, conditions] of cases) {
    const [slice] = plan(s, [p]).create;
    if (conditions)
      test.match(
        slice?.endpoints?.[0],
        { conditions, nodeName: 'node', zone: 'z1', targetRef: { kind: /^Pod$/, uid: 'u1' } },
        name,
      );
    else test.strictSame(slice?.endpoints, [], name);
  }
  test.end();
});

void t.test('planSlices adds trafficDistribution hints to ready endpoints only', (test) => {
  const hintsWith = (trafficDistribution: string | undefined, ready = true): unknown =>
    plan(service({ trafficDistribution }), [pod(1, { ready })]).create[0]?.endpoints?.[0]?.hints;
  const forZones = [{ name: 'z1' }];
  test.strictSame(hintsWith('PreferSameZone'), { forZones });
  test.strictSame(hintsWith('PreferClose'), { forZones });
  test.strictSame(hintsWith('PreferSameNode'), { forNodes: [{ name: 'node' }], forZones });
  test.equal(hintsWith('PreferSameNode', false), undefined);
  test.equal(hintsWith(undefined), undefined);
  const near = named(plan(service({ trafficDistribution: 'PreferSameZone' }), [pod(1)]).create);
  test.match(
    plan(service(), [pod(1)], near).update,
    [{ endpoints: [{ hints: undefined }] }],
    'hints are removed when trafficDistribution is removed',
  );
  test.end();
});

void t.test('planSlices sets labels and an owner reference on new slices', (test) => {
  const [slice] = plan(service({ clusterIP: 'None' }), [pod(1)]).create;
  test.hasStrict(slice?.metadata, {
    generateName: 's-',
    labels: {
      team: 'x',
      'kubernetes.io/service-name': 's',
      'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
      'service.kubernetes.io/headless': '',
    },
    ownerReferences: [{ kind: 'Service', uid: 'u', controller: true }],
  });
  test.end();
});

void t.test('planSlices puts up to 100 endpoints in a slice, groups them by ports, and minimizes updates', (test) => {
  const pods = Array.from({ length: 250 }, (_, i) => pod(i));
  const first = plan(service(), pods);
  test.strictSame(
    first.create.map((s) => s.endpoints?.length),
    [100, 100, 50],
  );
  const existing = named(first.create);
  test.strictSame(
    plan(service(), pods, existing),
    { create: [], update: [], remove: [], spreadProblem: undefined },
    'nothing to do',
  );
  const grown = plan(service(), [...pods, pod(300)], existing);
  test.strictSame(
    grown.update.map((s) => [s.metadata?.name, s.endpoints?.length]),
    [['s-2', 51]],
    'a new endpoint is added to a slice that is not full',
  );
  const shrunk = plan(service(), pods.slice(0, 200), existing);
  test.strictSame(
    [shrunk.update.length, shrunk.remove.map((s) => s.metadata?.name)],
    [0, ['s-2']],
    'an empty slice is deleted',
  );
  const mixed = plan(service(), [pod(1), pod(2, { port: 9090 })]);
  test.strictSame(
    mixed.create.map((s) => s.ports?.[0]?.port),
    [8080, 9090],
    'pods with different numbers for a named port get separate slices',
  );
  const none = plan(service(), [], named(plan(service(), [pod(1)]).create));
  test.strictSame(
    [none.create.length, none.update[0]?.endpoints, none.remove.length],
    [0, [], 0],
    'the last slice is emptied, not removed',
  );
  test.end();
});

void t.test('planSlices reuses a slice instead of replacing it', (test) => {
  const placeholder = named(plan(service(), []).create);
  const { create, update, remove } = plan(service(), [pod(1)], placeholder);
  test.strictSame([create, remove], [[], []]);
  test.hasStrict(update, [
    { metadata: { name: 's-0' }, ports: [{ port: 8080 }], endpoints: [{ addresses: ['10.0.0.1'] }] },
  ]);
  test.end();
});

void t.test('desiredEndpoints separates ready from unready pods, in one subset for each set of ports', (test) => {
  const pods = [pod(2), pod(1), pod(3, { ready: false }), pod(4, { terminating: true }), pod(5, { phase: 'Failed' })];
  const { subsets, metadata } = desiredEndpoints(service(), pods, undefined);
  test.hasStrict(subsets, [
    {
      addresses: [{ ip: '10.0.0.1' }, { ip: '10.0.0.2' }],
      notReadyAddresses: [{ ip: '10.0.0.3' }],
      ports: [{ name: 'web', port: 8080, protocol: 'TCP' }],
    },
  ]);
  test.hasStrict(metadata?.labels, { team: 'x', 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' });
  const many = desiredEndpoints(
    service(),
    Array.from({ length: 1200 }, (_, i) => pod(i, { ready: i >= 100 })),
    undefined,
  );
  test.equal(many.subsets?.[0]?.addresses?.length, 1000, 'truncation keeps ready addresses first');
  test.equal(many.metadata?.annotations?.['endpoints.kubernetes.io/over-capacity'], 'truncated');
  test.equal(
    desiredEndpoints(service(), [pod(1, { port: 1 }), pod(2, { port: 2 })], undefined).subsets?.length,
    2,
    'a subset for each set of ports',
  );
  test.end();
});

void t.test('truncation of Endpoints shrinks the subsets in proportion', (test) => {
  const pods = Array.from({ length: 1250 }, (_, i) => pod(i, { port: i < 1000 ? 81 : 82 }));
  const { subsets = [] } = desiredEndpoints(service(), pods, undefined);
  const sizes = subsets.map(({ addresses }) => addresses?.length);
  test.strictSame(sizes, [800, 200]);
  test.end();
});

void t.test('in Endpoints, ports share a subset if the same pods serve them', (test) => {
  const ports = [
    { name: 'web', port: 80, targetPort: 'http' },
    { name: 'metrics', port: 90 },
    { name: 'admin', port: 70 },
  ];
  const pods = [pod(1, { port: 81 }), pod(2, { port: 82 })];
  for (const order of [pods, pods.toReversed()]) {
    const { subsets = [] } = desiredEndpoints(service({ ports }), order, undefined);
    test.strictSame(
      subsets.map((s) => `${s.ports?.map(({ port }) => port).join()} at ${s.addresses?.map(({ ip }) => ip).join()}`),
      ['81 at 10.0.0.1', '82 at 10.0.0.2', '90,70 at 10.0.0.1,10.0.0.2'],
    );
  }
  test.end();
});

void t.test('Endpoints do not copy the headless label from a Service with a cluster IP', (test) => {
  const labelled = { ...service(), metadata: { labels: { 'service.kubernetes.io/headless': '' } } };
  test.strictSame(desiredEndpoints(labelled, [], undefined).metadata?.labels, {
    'endpoints.kubernetes.io/managed-by': 'endpoint-controller',
  });
  test.end();
});

void t.test('a dual-stack Service has an empty slice for a family that its pods lack', (test) => {
  const both = service({ ipFamilies: ['IPv4', 'IPv6'] });
  const slices = named(plan(both, [pod(1)]).create);
  test.strictSame(
    slices.map(({ addressType, endpoints }) => `${addressType} ${endpoints?.length}`),
    ['IPv4 1', 'IPv6 0'],
  );
  const { create, update, remove } = plan(both, [pod(1)], slices);
  test.strictSame([...create, ...update, ...remove], []);
  test.end();
});
