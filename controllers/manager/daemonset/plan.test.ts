import t from 'tap';
import type { DaemonSet, DaemonSetSpec } from '../../../api/types/apps-v1.ts';
import type { Node, Pod, Taint } from '../../../api/types/core-v1.ts';
import { daemonPod, nodeOf } from './daemon-pod.ts';
import { daemonSetStatus, planDaemons, type DaemonView } from './plan.ts';

const nowMs = Date.parse('2026-01-02T00:00:00Z');
const taint = (key: string, effect: string): Taint => ({ key, effect });
const node = (name: string, taints: Taint[] = [], labels: Record<string, string> = {}): Node => ({
  metadata: { name, labels },
  spec: { taints },
});
const three = [node('a'), node('b'), node('c')];

/**
 * `a` is a ready, up-to-date pod on node a; `ao` is outdated, `ax` not ready, `ad` terminating, `af` failed, `ap` not
 * scheduled yet
 */
const podOf = (text: string, i: number): Pod => ({
  metadata: {
    name: text,
    uid: text,
    creationTimestamp: `2026-01-01T00:00:0${i}Z`,
    labels: { 'controller-revision-hash': text.includes('o') ? 'old' : 'new' },
    deletionTimestamp: text.includes('d') ? '2026-01-01T00:00:00Z' : undefined,
  },
  spec: text.includes('p')
    ? daemonPod({ spec: { template: { spec: { containers: [] } } } }, text.slice(0, 1), 'new').spec
    : { nodeName: text.slice(0, 1), containers: [] },
  status: {
    phase: text.includes('f') ? 'Failed' : 'Running',
    conditions: [
      { type: 'Ready', status: /[xf]/.test(text) ? 'False' : 'True', lastTransitionTime: '2026-01-01T00:00:00Z' },
    ],
  },
});

function view(pods: string, nodes: Node[] = three, spec: Partial<DaemonSetSpec> = {}): DaemonView {
  const set: DaemonSet = {
    metadata: { name: 'd', uid: 'd' },
    spec: { template: { spec: { containers: [] } }, ...spec },
  };
  return { set, pods: pods.split(' ').filter(Boolean).map(podOf), nodes, hash: 'new', nowMs };
}

void t.test('planDaemons creates and deletes pods so that each selected node has one', (test) => {
  const rolling = (rollingUpdate: object) => ({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } });
  const surge = rolling({ maxSurge: 1, maxUnavailable: 0 });
  const selects = { template: { spec: { containers: [], nodeSelector: { disk: 'ssd' } } } };
  const taintedA = node('a', [taint('x', 'NoSchedule')]);
  const cases: [string, DaemonView, string][] = [
    ['a pod for each node', view(''), '+a +b +c'],
    ['only on nodes without a pod', view('a c'), '+b'],
    ['no replacement while the old pod terminates', view('a bd c'), ''],
    ['only on selected nodes', view('', [node('a'), node('b', [], { disk: 'ssd' })], selects), '+b'],
    ['a node that lost its label loses the pod', view('a', [node('a')], selects), '-a'],
    [
      'NoSchedule blocks new pods only',
      view('a', [node('a', [taint('x', 'NoSchedule')]), node('b', [taint('x', 'NoSchedule')])]),
      '',
    ],
    ['NoExecute evicts the pod', view('a', [node('a', [taint('x', 'NoExecute')])]), '-a'],
    [
      'a cordoned and unreachable node still gets a pod',
      view('', [
        node('a', [
          taint('node.kubernetes.io/unschedulable', 'NoSchedule'),
          taint('node.kubernetes.io/unreachable', 'NoExecute'),
        ]),
      ]),
      '+a',
    ],
    ['on a deleted node, a pending pod is deleted and a running one is left alone', view('ap b c zp zpd z'), '-zp'],
    ['a failed pod is deleted', view('af b c'), '-af'],
    ['the younger of two pods on a node is deleted', view('a ax b c'), '-ax'],
    ['an update: one node at a time', view('ao bo co'), '-ao'],
    ['an update waits until the new pod is ready', view('ax bo co'), ''],
    ['an unready old pod is deleted at once', view('ax bo cox'), '-cox'],
    ['maxUnavailable allows several at once', view('ao bo co', three, rolling({ maxUnavailable: '50%' })), '-ao -bo'],
    ['OnDelete replaces no pods', view('ao bo co', three, { updateStrategy: { type: 'OnDelete' } }), ''],
    [
      'OnDelete ignores maxSurge',
      view('aod b c', three, { updateStrategy: { ...surge.updateStrategy, type: 'OnDelete' } }),
      '',
    ],
    ['surge: the new pod is created first', view('ao bo co', three, surge), '+a'],
    ['surge: waits until the new pod is ready', view('ao ax bo co', three, surge), ''],
    ['surge: an unready old pod stays until the new one exists', view('aox b c', three, surge), '+a'],
    ['surge: an unready old pod does not wait for the new one', view('aox ax b c', three, surge), '-aox'],
    ['surge: a tainted node loses its old pod', view('ao b c', [taintedA, node('b'), node('c')], surge), '-ao'],
    [
      'surge: a tainted node keeps its old pod while other pods are unready',
      view('ao b cx', [taintedA, node('b'), node('c')], surge),
      '',
    ],
    [
      'surge: an unready old pod on a tainted node is deleted at once',
      view('aox b cx', [taintedA, node('b'), node('c')], surge),
      '-aox',
    ],
    ['a pending pod that a taint blocks is deleted', view('ap b c', [taintedA, node('b'), node('c')]), '-ap'],
    ['of two pods on a node, the ready one stays', view('aox a b c'), '-aox'],
    [
      'surge: once the new pod is ready, the old one is deleted and the next node gets a new pod',
      view('ao a bo co', three, surge),
      '+b -ao',
    ],
  ];
  for (const [name, of, expected] of cases) {
    const plan = planDaemons(of);
    const words = [...plan.create.map((on) => `+${on}`), ...plan.delete.map((pod) => `-${pod.metadata?.name ?? ''}`)];
    test.equal(words.join(' '), expected, name);
  }
  test.end();
});

void t.test('daemonSetStatus counts nodes', (test) => {
  const nodes = [...three, node('m', [taint('x', 'NoSchedule')])];
  test.match(daemonSetStatus(view('a bo m', nodes), 0), {
    desiredNumberScheduled: 3,
    currentNumberScheduled: 2,
    numberMisscheduled: 1,
    numberReady: 2,
    updatedNumberScheduled: 1,
    numberAvailable: 2,
    numberUnavailable: 1,
  });
  test.end();
});

void t.test('daemonSetStatus judges a node by its oldest scheduled pod', async (test) => {
  const cases: [string, string, number, number][] = [
    ['the old pod of a surge still terminates', 'aod a', 0, 1],
    ['the old pod is unready', 'aox a', 0, 0],
    ['the old pod has stopped', 'aodf a', 1, 1],
    ['the old pod was never scheduled', 'aopx a', 1, 1],
    ['a failed pod has the current template', 'af', 1, 0],
  ];
  for (const [name, pods, updatedNumberScheduled, numberReady] of cases)
    test.hasStrict(daemonSetStatus(view(pods), 0), { updatedNumberScheduled, numberReady }, name);
});

void t.test('daemonPod makes a pod that is pinned to one node and tolerates node condition taints', (test) => {
  const made = daemonPod(view('').set, 'b', 'new');
  test.equal(nodeOf(made), 'b');
  test.equal(made.spec?.nodeName, undefined, 'the scheduler binds it');
  test.equal(made.spec?.tolerations?.length, 6);
  test.end();
});

void t.test('a failed pod is deleted from a node that is no longer selected', async (t) => {
  const spec = { template: { spec: { containers: [], nodeSelector: { disk: 'ssd' } } } };
  t.equal(planDaemons(view('af', three, spec)).delete.length, 1);
});

void t.test('planDaemons replaces a finished, deleted pod that a finalizer keeps', (t) => {
  const metadata = { name: 'p', deletionTimestamp: '2026-01-01T00:00:00Z' };
  const kept: Pod = { metadata, spec: { nodeName: 'n', containers: [] }, status: { phase: 'Succeeded' } };
  const plan = planDaemons({ set: {}, pods: [kept], nodes: [{ metadata: { name: 'n' } }], hash: 'h', nowMs: 0 });
  t.strictSame(plan, { create: ['n'], delete: [] });
  t.end();
});
