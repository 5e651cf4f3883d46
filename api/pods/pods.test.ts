import t from 'tap';
import { imageTag } from './image-tag.ts';
import type { Container, Node, Pod, PodSpec, Taint, Toleration } from '../types/core-v1.ts';
import { nodeMatchesPod } from './node-selection.ts';
import { assumedRequests, heldRequests, podRequests } from './pod-resources.ts';
import { qosClassOf } from './qos-class.ts';
import { untoleratedTaint } from './tolerations.ts';
import { quantityTexts } from '../meta/quantity-list.ts';
import { podQuantities } from './pod-quantities.ts';
import { seededRandom } from '../../base/random.ts';

const container = (name: string, requests?: Record<string, string>, limits?: Record<string, string>): Container => ({
  name,
  resources: { requests, limits },
});
const pod = (spec: Partial<PodSpec>): Pod => ({ spec: { containers: [], ...spec } });

void t.test('podRequests returns the most that the pod’s containers request at any one time', (t) => {
  const cases: [name: string, spec: Partial<PodSpec>, expected: Record<string, number>][] = [
    [
      'containers add up',
      { containers: [container('a', { cpu: '1' }), container('b', { cpu: '500m' })] },
      { cpu: 1500 },
    ],
    [
      'init containers do not add up: the largest request counts',
      {
        initContainers: [container('i', { cpu: '3' }), container('j', { memory: '1Ki' })],
        containers: [container('a', { cpu: '1' })],
      },
      { cpu: 3000, memory: 1024 },
    ],
    [
      'a sidecar’s request is added to that of each later init container',
      {
        initContainers: [{ ...container('s', { cpu: '1' }), restartPolicy: 'Always' }, container('i', { cpu: '3' })],
        containers: [container('a', { cpu: '1' })],
      },
      { cpu: 4000 },
    ],
    ['pod overhead is added', { containers: [container('a', { cpu: '1' })], overhead: { cpu: '250m' } }, { cpu: 1250 }],
  ];
  for (const [name, spec, expected] of cases) t.strictSame(podRequests(pod(spec)), expected, name);
  t.strictSame(podRequests(pod({ containers: [container('a')] }), assumedRequests), { cpu: 100, memory: 209715200 });
  t.end();
});

void t.test('qosClassOf derives the class from the requests and limits of cpu and memory', (t) => {
  const both = { cpu: '1', memory: '1Gi' };
  const cases: [string, Container[]][] = [
    ['BestEffort', [container('a')]],
    ['Burstable', [container('a', { cpu: '1' })]],
    ['Burstable', [container('a', both, both), container('b')]],
    ['Guaranteed', [container('a', undefined, both), container('b', { cpu: '1000m', memory: '1024Mi' }, both)]],
  ];
  for (const [expected, containers] of cases) t.equal(qosClassOf(pod({ containers })), expected);
  for (const [expected, containers] of cases) t.equal(qosClassOf(pod({ containers, resources: {} })), expected);
  t.end();
});

void t.test('untoleratedTaint returns the first taint without a toleration', (t) => {
  const taint: Taint = { key: 'k', value: 'v', effect: 'NoSchedule' };
  const cases: [name: string, toleration: Toleration, tolerated: boolean][] = [
    ['same key, value and effect', { key: 'k', value: 'v', effect: 'NoSchedule' }, true],
    ['any effect', { key: 'k', value: 'v' }, true],
    ['any value', { key: 'k', operator: 'Exists' }, true],
    ['everything', { operator: 'Exists' }, true],
    ['another value', { key: 'k', value: 'w' }, false],
    ['another effect', { key: 'k', value: 'v', effect: 'NoExecute' }, false],
  ];
  for (const [name, toleration, tolerated] of cases) {
    t.equal(untoleratedTaint([taint], [toleration], ['NoSchedule', 'NoExecute']) === undefined, tolerated, name);
  }
  t.equal(untoleratedTaint([{ ...taint, effect: 'PreferNoSchedule' }], [], ['NoSchedule']), undefined);
  t.end();
});

void t.test('nodeMatchesPod combines nodeSelector and required affinity', (t) => {
  const node: Node = { metadata: { name: 'n1', labels: { zone: 'a', cpus: '8' } } };
  const affinity = (...terms: object[]): Partial<PodSpec> => ({
    affinity: {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } },
    },
  });
  const expression = (key: string, operator: string, ...values: string[]) => ({
    matchExpressions: [{ key, operator, values }],
  });
  const cases: [name: string, spec: Partial<PodSpec>, suits: boolean][] = [
    ['no constraints', {}, true],
    ['a matching label', { nodeSelector: { zone: 'a' } }, true],
    ['another value', { nodeSelector: { zone: 'b' } }, false],
    ['Gt', affinity(expression('cpus', 'Gt', '4')), true],
    ['terms are alternatives', affinity(expression('zone', 'In', 'x'), expression('zone', 'Exists')), true],
    ['NotIn', affinity(expression('zone', 'NotIn', 'a')), false],
    ['an empty term', affinity({}), false],
    ['by name', affinity({ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] }), true],
    [
      'nodeSelector and affinity must both match',
      { nodeSelector: { zone: 'b' }, ...affinity(expression('zone', 'Exists')) },
      false,
    ],
  ];
  for (const [name, spec, suits] of cases) t.equal(nodeMatchesPod(node, pod(spec)), suits, name);
  t.end();
});

void t.test('quotas and the scheduler agree on the requests of a pod during a resize', async (t) => {
  const random = seededRandom(1);
  const draw = () => ({ cpu: `${1 + random.below(4)}` });
  const names = ['a', 'b', 'c'];
  const rest = { image: '', imageID: '', ready: true, restartCount: 0 };
  const pods = Array.from({ length: 30 }, (): Pod => ({
    spec: { containers: names.map((name) => container(name, draw())) },
    status: {
      conditions: [{ type: 'PodResizePending', status: 'True', reason: random.below(2) ? 'Infeasible' : 'Deferred' }],
      containerStatuses: names.map((name) => ({
        name,
        allocatedResources: draw(),
        resources: { requests: draw() },
        ...rest,
      })),
    },
  }));
  t.strictSame(
    pods.map((each) => Number(podQuantities(each, 'requests', { actual: true }).get('cpu')?.nano) / 1e6),
    pods.map((each) => heldRequests(each)['cpu']),
  );
});

void t.test('heldRequests ignores an infeasible resize of pod-level requests', async (t) => {
  const { spec } = pod({ resources: { requests: { cpu: '100' } } });
  const held = (reason: string) =>
    heldRequests({
      spec,
      status: { allocatedResources: { cpu: '1' }, conditions: [{ type: 'PodResizePending', status: 'True', reason }] },
    });
  t.strictSame(held('Infeasible'), { cpu: 1000 });
  t.strictSame(held('Deferred'), { cpu: 100_000 });
});

void t.test('quotas count a deferred resize, but not an infeasible one', async (t) => {
  const resourcesOf = (cpu: string) => ({ requests: { cpu }, limits: { cpu } });
  const own = { name: 'a', image: '', imageID: '', ready: true, restartCount: 0, resources: resourcesOf('1') };
  for (const [reason, cpu] of Object.entries({ Infeasible: '1', Deferred: '100' })) {
    const resized: Pod = {
      spec: { containers: [{ name: 'a', resources: resourcesOf('100') }] },
      status: { containerStatuses: [own], conditions: [{ type: 'PodResizePending', status: 'True', reason }] },
    };
    for (const field of ['requests', 'limits'] as const)
      t.strictSame(quantityTexts(podQuantities(resized, field, { actual: true })), { cpu }, `${reason}: ${field}`);
  }
});

void t.test('imageTag takes a first part that is not a valid domain as part of the path', async (t) => {
  const images = ['a_b.c/d', 'a_b.c:80/d', 'Host/d', 'a.b:80/d:1', 'a.b/D'];
  t.strictSame(images.map(imageTag), ['latest', '', 'latest', '1', '']);
});
