import t from 'tap';
import type {
  Node,
  NodeSpec,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodSpec,
  Service,
} from '../../api/types/core-v1.ts';
import type { CSINode, StorageClass } from '../../api/types/storage-v1.ts';
import * as refs from '../../client/resources.ts';
import { seededRandom } from '../../base/random.ts';
import { bindCompleted } from '../../api/volumes/binding.ts';
import { chooseNode } from './choose-node.ts';
import { ClusterCache } from './cache/cluster-cache.ts';
import { podInfoOf } from './cache/pod-info.ts';
import { StoredObjects } from './testing/stored-objects.ts';

let uids = 0;
interface PodShape {
  labels?: Record<string, string>;
  requests?: Record<string, string>;
  spec?: Partial<PodSpec>;
}
const pod = ({ labels = { app: 'a' }, requests = {}, spec = {} }: PodShape = {}): Pod => ({
  metadata: { name: `p${++uids}`, namespace: 'default', uid: `u${uids}`, labels },
  spec: { containers: [{ name: 'c', image: 'app', resources: { requests } }], ...spec },
});
const on = (node: string, shape: PodShape = {}): Pod => pod({ ...shape, spec: { ...shape.spec, nodeName: node } });
const node = (name: string, labels: Record<string, string> = {}, spec: NodeSpec = {}, allocatable = {}): Node => ({
  metadata: { name, labels: { 'kubernetes.io/hostname': name, ...labels } },
  spec,
  status: { allocatable: { cpu: '4', memory: '8Gi', pods: '110', ...allocatable } },
});

interface Storage {
  claims?: PersistentVolumeClaim[];
  volumes?: PersistentVolume[];
  classes?: StorageClass[];
  csiNodes?: CSINode[];
}
function cacheOf(nodes: Node[], pods: Pod[], services: Service[] = [], storage: Storage = {}): ClusterCache {
  const stored = new StoredObjects();
  stored.add(refs.services, ...services);
  stored.add(refs.persistentVolumeClaims, ...(storage.claims ?? []));
  stored.add(refs.persistentVolumes, ...(storage.volumes ?? []));
  stored.add(refs.storageClasses, ...(storage.classes ?? []));
  stored.add(refs.csiNodes, ...(storage.csiNodes ?? []));
  const cache = new ClusterCache(stored.listers);
  for (const n of nodes) cache.setNode(n);
  for (const p of pods) cache.setPod(p);
  return cache;
}
/** Schedules the pod with 20 random seeds. Returns the names of all chosen nodes, or the failure message. */
function outcomesOf(cache: ClusterCache, wanted: Pod): string {
  const outcomes = new Set<string>();
  for (let seed = 0; seed < 20; seed++) {
    const outcome = chooseNode(podInfoOf(wanted), cache, { random: seededRandom(seed), startAt: seed });
    outcomes.add(outcome.node === undefined ? outcome.message : outcome.node.name);
  }
  return [...outcomes].sort().join(' ');
}

const zoned = (): Node[] => [
  node('a1', { 'topology.kubernetes.io/zone': 'a' }),
  node('a2', { 'topology.kubernetes.io/zone': 'a' }),
  node('b1', { 'topology.kubernetes.io/zone': 'b' }),
];
const spread = (topologyKey: string, whenUnsatisfiable: string, more = {}): Partial<PodSpec> => ({
  topologySpreadConstraints: [
    { topologyKey, maxSkew: 1, whenUnsatisfiable, labelSelector: { matchLabels: { app: 'a' } }, ...more },
  ],
});
const term = (topologyKey: string, app: string) => ({ topologyKey, labelSelector: { matchLabels: { app } } });
const required = (side: 'podAffinity' | 'podAntiAffinity', topologyKey: string, app: string): Partial<PodSpec> => ({
  affinity: { [side]: { requiredDuringSchedulingIgnoredDuringExecution: [term(topologyKey, app)] } },
});
const zone = 'topology.kubernetes.io/zone';
const host = 'kubernetes.io/hostname';

const cases: [name: string, nodes: Node[], pods: Pod[], wanted: Pod, expected: string][] = [
  ['no nodes', [], [], pod(), 'no nodes available to schedule pods'],
  ['ties are broken at random', [node('n1'), node('n2')], [], pod(), 'n1 n2'],
  [
    'each node reports why it does not fit',
    [node('n1', {}, { unschedulable: true }), node('n2', {}, {}, { cpu: '1' }), node('n3', {}, {}, { pods: '0' })],
    [],
    pod({ requests: { cpu: '2', memory: '1Gi' } }),
    '0/3 nodes are available: 1 Insufficient cpu, 1 Too many pods, 1 node(s) were unschedulable.',
  ],
  [
    'a node that lacks two resources is counted under both reasons',
    [node('n1')],
    [],
    pod({ requests: { cpu: '5', 'nvidia.com/gpu': '1' } }),
    '0/1 nodes are available: 1 Insufficient cpu, 1 Insufficient nvidia.com/gpu.',
  ],
  [
    'the requests of bound pods reduce a node’s free resources',
    [node('n1'), node('n2')],
    [on('n1', { requests: { cpu: '3' } })],
    pod({ requests: { cpu: '2' } }),
    'n2',
  ],
  [
    'the less allocated node is preferred',
    [node('n1'), node('n2')],
    [on('n1', { labels: {}, requests: { cpu: '1', memory: '2Gi' } })],
    pod({ requests: { cpu: '1', memory: '2Gi' } }),
    'n2',
  ],
  [
    'taints',
    [node('n1', {}, { taints: [{ key: 'gpu', value: 'yes', effect: 'NoSchedule' }] })],
    [],
    pod(),
    '0/1 nodes are available: 1 node(s) had untolerated taint(s).',
  ],
  [
    'a node with a PreferNoSchedule taint is avoided',
    [node('n1', {}, { taints: [{ key: 'k', effect: 'PreferNoSchedule' }] }), node('n2')],
    [],
    pod(),
    'n2',
  ],
  [
    'nodeSelector',
    [node('n1'), node('n2', { disk: 'ssd' })],
    [],
    pod({ spec: { nodeSelector: { disk: 'ssd' } } }),
    'n2',
  ],
  [
    'nodeSelector that matches no node',
    [node('n1')],
    [],
    pod({ spec: { nodeSelector: { disk: 'ssd' } } }),
    "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.",
  ],
  [
    'preferred node affinity',
    [node('n1'), node('n2', { disk: 'ssd' })],
    [],
    pod({
      spec: {
        affinity: {
          nodeAffinity: {
            preferredDuringSchedulingIgnoredDuringExecution: [
              { weight: 100, preference: { matchExpressions: [{ key: 'disk', operator: 'Exists' }] } },
            ],
          },
        },
      },
    }),
    'n2',
  ],
  [
    'host ports',
    [node('n1')],
    [
      on('n1', {
        spec: { containers: [{ name: 'c', ports: [{ containerPort: 80, hostPort: 80, hostIP: '10.0.0.1' }] }] },
      }),
    ],
    pod({ spec: { containers: [{ name: 'c', ports: [{ containerPort: 8080, hostPort: 80 }] }] } }),
    "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports.",
  ],
  [
    'hard spreading over zones',
    zoned(),
    [on('a1'), on('a2'), on('b1')],
    pod({ spec: spread(zone, 'DoNotSchedule') }),
    'b1',
  ],
  [
    'a hard spread constraint that no node satisfies',
    [...zoned().slice(0, 1), node('b1', { [zone]: 'b' }, {}, { cpu: '100m' })],
    [on('a1')],
    pod({ requests: { cpu: '1' }, spec: spread(zone, 'DoNotSchedule') }),
    "0/2 nodes are available: 1 Insufficient cpu, 1 node(s) didn't match pod topology spread constraints.",
  ],
  [
    'hard spreading rejects a node without the topology label',
    [node('n1')],
    [],
    pod({ spec: spread(zone, 'DoNotSchedule') }),
    "0/1 nodes are available: 1 node(s) didn't match pod topology spread constraints (missing required label).",
  ],
  [
    'minDomains',
    [node('n1')],
    [on('n1')],
    pod({ spec: spread(host, 'DoNotSchedule', { minDomains: 2 }) }),
    "0/1 nodes are available: 1 node(s) didn't match pod topology spread constraints.",
  ],
  ['soft spreading', [node('n1'), node('n2')], [on('n1')], pod({ spec: spread(host, 'ScheduleAnyway') }), 'n2'],
  [
    'affinity selects the zone of the matching pod',
    zoned(),
    [on('b1', { labels: { app: 'db' } })],
    pod({ spec: required('podAffinity', zone, 'db') }),
    'b1',
  ],
  [
    'a pod whose affinity matches only itself fits on any node',
    zoned(),
    [],
    pod({ spec: required('podAffinity', zone, 'a') }),
    'a1 a2 b1',
  ],
  [
    'affinity that matches no pod',
    [node('n1')],
    [],
    pod({ spec: required('podAffinity', host, 'db') }),
    "0/1 nodes are available: 1 node(s) didn't match pod affinity rules.",
  ],
  [
    'affinity uses the matchLabelKeys value stored in the selector, even after the pod’s label has changed',
    zoned(),
    [on('b1', { labels: { version: '1' } }), on('a1', { labels: { version: '2' } })],
    pod({
      labels: { version: '2' },
      spec: {
        affinity: {
          podAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              {
                topologyKey: zone,
                matchLabelKeys: ['version'],
                labelSelector: { matchExpressions: [{ key: 'version', operator: 'In', values: ['1'] }] },
              },
            ],
          },
        },
      },
    }),
    'b1',
  ],
  ['anti-affinity', zoned(), [on('a1')], pod({ spec: required('podAntiAffinity', zone, 'a') }), 'b1'],
  [
    'anti-affinity of an existing pod',
    [node('n1')],
    [on('n1', { labels: { app: 'shy' }, spec: required('podAntiAffinity', host, 'a') })],
    pod(),
    "0/1 nodes are available: 1 node(s) didn't satisfy existing pods anti-affinity rules.",
  ],
];
for (const [name, nodes, pods, wanted, expected] of cases) {
  void t.test(`chooseNode: ${name}`, (t) => {
    t.equal(outcomesOf(cacheOf(nodes, pods), wanted), expected);
    t.end();
  });
}

void t.test('pods of a service spread over hosts by default', (t) => {
  const service: Service = { metadata: { name: 's', namespace: 'default' }, spec: { selector: { app: 'a' } } };
  // n2 and n3 get unrelated pods, so that all nodes are equally full and only spreading decides
  const pods = [on('n1'), on('n2', { labels: { app: 'x' } }), on('n3', { labels: { app: 'x' } })];
  t.equal(outcomesOf(cacheOf([node('n1'), node('n2'), node('n3')], pods, [service]), pod()), 'n2 n3');
  t.end();
});

void t.test('an assumed pod uses its node’s resources until the cache forgets it', (t) => {
  const cache = cacheOf([node('n1')], []);
  const big = pod({ requests: { cpu: '3' } });
  cache.assume(big, 'n1');
  t.match(outcomesOf(cache, pod({ requests: { cpu: '2' } })), /Insufficient cpu/);
  cache.forget(big.metadata?.uid ?? '');
  t.equal(outcomesOf(cache, pod({ requests: { cpu: '2' } })), 'n1');
  cache.setPod({ ...big, spec: { ...big.spec, containers: big.spec?.containers ?? [], nodeName: 'n1' } });
  cache.forget(big.metadata?.uid ?? '');
  t.match(outcomesOf(cache, pod({ requests: { cpu: '2' } })), /Insufficient cpu/, 'a bound pod is not forgotten');
  t.end();
});

void t.test('a node that has the image of an image volume is preferred', (t) => {
  const holder = node('holder');
  holder.status!.images = [{ names: ['model:1'], sizeBytes: 2 ** 30 }];
  const wanted = pod({ spec: { volumes: [{ name: 'v', image: { reference: 'model:1' } }] } });
  t.equal(outcomesOf(cacheOf([node('other'), holder], []), wanted), 'holder');
  t.end();
});

void t.test('a pod gets a node that can use its volumes', (t) => {
  const claimOf = (name: string, storageClassName: string, more: Partial<PersistentVolumeClaim> = {}) => ({
    metadata: { name, namespace: 'default', uid: name },
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    ...more,
  });
  const boundTo = (name: string, volumeName: string): PersistentVolumeClaim =>
    claimOf(name, 'later', {
      metadata: { name, namespace: 'default', annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
      spec: { volumeName },
    });
  const volumeAt = (name: string, host: string, storageClassName: string): PersistentVolume => ({
    metadata: { name },
    spec: {
      storageClassName,
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [host] }] },
          ],
        },
      },
    },
    status: { phase: 'Available' },
  });
  const classOf = (name: string, provisioner: string, volumeBindingMode: string, more = {}): StorageClass => ({
    metadata: { name },
    provisioner,
    volumeBindingMode,
    ...more,
  });
  const zoneB = { matchLabelExpressions: [{ key: 'topology.kubernetes.io/zone', values: ['b'] }] };
  const storage: Storage = {
    claims: [
      boundTo('on-a2', 'v1'),
      boundTo('lost', 'none'),
      claimOf('new', 'later'),
      claimOf('in-b', 'zone-b'),
      claimOf('disk', 'static'),
      claimOf('disk-2', 'static'),
      claimOf('now', 'now'),
      claimOf('one-pod', 'later', {
        spec: { storageClassName: 'later', accessModes: ['ReadWriteOncePod'] },
      }),
      claimOf('chosen', 'later', {
        metadata: { name: 'chosen', namespace: 'default', annotations: { 'volume.kubernetes.io/selected-node': 'a1' } },
      }),
    ],
    volumes: [volumeAt('v1', 'a2', 'later'), volumeAt('v2', 'b1', 'static')],
    classes: [
      classOf('later', 'x/y', 'WaitForFirstConsumer'),
      classOf('zone-b', 'x/y', 'WaitForFirstConsumer', { allowedTopologies: [zoneB] }),
      classOf('static', 'kubernetes.io/no-provisioner', 'WaitForFirstConsumer'),
      classOf('now', 'x/y', 'Immediate'),
    ],
  };
  const cases: [string, string[], string][] = [
    ['a bound claim', ['on-a2'], 'a2'],
    ['a claim whose volume can be provisioned anywhere', ['new'], 'a1 a2 b1'],
    ['a claim whose volume must be provisioned in zone b', ['in-b'], 'b1'],
    ['a claim that already has a selected node', ['chosen'], 'a1'],
    ['a free volume', ['disk'], 'b1'],
    ['one volume, two claims', ['disk', 'disk-2'], "3 node(s) didn't find available persistent volumes to bind"],
    ['two claims that need different zones', ['on-a2', 'in-b'], "didn't match PersistentVolume's node affinity"],
    ['an unbound Immediate claim', ['now'], 'available: pod has unbound immediate PersistentVolumeClaims.'],
    [
      'an unbound Immediate claim, and a claim whose volume is gone',
      ['lost', 'now'],
      'available: pod has unbound immediate PersistentVolumeClaims.',
    ],
    ['no such claim', ['none'], 'persistentvolumeclaim "none" not found'],
    ['a claim whose volume is gone', ['lost'], 'persistentvolume "none" not found'],
  ];
  const using = (...names: string[]): PodShape => ({
    spec: { volumes: names.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })) },
  });
  for (const [title, names, expected] of cases) {
    const outcome = outcomesOf(cacheOf(zoned(), [], [], storage), pod(using(...names)));
    t.ok(expected.length > 10 ? outcome.includes(expected) : outcome === expected, `${title}: ${outcome}`);
  }
  const taken = cacheOf(zoned(), [on('a1', using('one-pod', 'new'))], [], storage);
  t.match(
    outcomesOf(taken, pod(using('one-pod'))),
    '3 node(s) unavailable due to PersistentVolumeClaim with ReadWrite',
  );
  t.equal(outcomesOf(taken, pod(using('new'))), 'a2 b1', 'several pods may share a ReadWriteOnce claim');
  t.end();
});

void t.test('a node accepts as many volumes of a CSI driver as its CSINode allows', (t) => {
  const names = ['a', 'b', 'c'];
  const storage: Storage = {
    claims: [
      ...names.map((name) => ({
        metadata: { name, namespace: 'default', annotations: { [bindCompleted]: 'yes' } },
        spec: { volumeName: name },
        status: { phase: 'Bound' },
      })),
      { metadata: { name: 'new', namespace: 'default' }, spec: { storageClassName: 'later' } },
    ],
    volumes: names.map((name) => ({ metadata: { name }, spec: { csi: { driver: 'disks', volumeHandle: name } } })),
    classes: [{ metadata: { name: 'later' }, provisioner: 'disks', volumeBindingMode: 'WaitForFirstConsumer' }],
    csiNodes: ['n1', 'n2'].map((name, i) => ({
      metadata: { name },
      spec: { drivers: [{ name: 'disks', nodeID: name, allocatable: { count: 2 - i } }] },
    })),
  };
  const using = (...claims: readonly string[]): PodShape => ({
    spec: { volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })) },
  });
  const place = (wanted: PodShape, ...pods: readonly Pod[]): string =>
    outcomesOf(cacheOf([node('n1'), node('n2')], [...pods], [], storage), pod(wanted));
  t.equal(place(using('a')), 'n1 n2');
  t.equal(place(using('a', 'b')), 'n1');
  t.equal(place(using('c'), on('n1', using('a')), on('n2', using('b'))), 'n1');
  t.equal(place(using('a'), on('n1', using('a', 'b')), on('n2', using('b'))), 'n1', 'a shared volume counts once');
  const full = [on('n1', using('a', 'b')), on('n2', using('c'))];
  t.equal(place(using('new'), ...full), '0/2 nodes are available: 2 node(s) exceed max volume count.');
  t.equal(place({}, ...full), 'n1 n2', 'a pod without volumes fits on both nodes');
  t.end();
});
