import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { seededRandom } from '../base/random.ts';
import { causeOf } from './model/causes/object-causes.ts';
import type { AnyObject } from './model/object.ts';
import { ProblemFinder } from './problem-finder.ts';
import { ClusterRecord } from './record/cluster-record.ts';
import { RecordView, type Unpacked } from './record/record-view.ts';
import { idOf, nowMs, objectOf } from './testing/problems-in.ts';

type Choose = <T>(...items: T[]) => T;

const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
const refused = (message: string) => ({
  phase: 'Pending',
  conditions: [{ type: 'PodScheduled', status: 'False', message }],
});

/** Returns a random version of one of a few objects. Their checks share cached values. */
function randomObject(choose: Choose): AnyObject {
  const name = choose('a', 'b');
  const namespace = choose('a', 'b');
  const labels = { app: choose('a', 'b') };
  const selector = { matchLabels: { app: choose('a', 'b') } };
  const namespaced = (type: string, ownName: string, spec: object, status?: object): AnyObject =>
    objectOf(type, ownName, { metadata: { namespace, labels, uid: `${type}/${namespace}/${ownName}` }, spec, status });
  const containers = [{ name: 'main', resources: { requests: { cpu: '2' } } }];
  const tolerations = choose([], [{ operator: 'Exists' }]);
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'app', operator: 'In', values: [labels.app] }] }];
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } };
  const placement = choose<object>({}, { nodeSelector: labels }, { affinity });
  const schedulingGates = choose([], [{ name: 'gate' }]);
  return choose(
    objectOf('v1/Namespace', name, { metadata: { labels } }),
    objectOf('v1/Node', name, {
      metadata: { labels },
      spec: { taints: choose([], [{ key: 'gpu', effect: 'NoSchedule' }]) },
      status: { ...ready, allocatable: { cpu: choose('1', '4') } },
    }),
    namespaced(
      'v1/Pod',
      `web-${name}`,
      { containers, nodeName: name },
      { ...ready, phase: 'Running', containerStatuses: [{ name: 'main', ready: true, state: { running: {} } }] },
    ),
    namespaced(
      'v1/Pod',
      `large-${name}`,
      { containers, tolerations, ...placement },
      refused(`Insufficient ${choose('cpu', 'memory')}`),
    ),
    namespaced(
      'v1/Pod',
      `member-${name}`,
      { containers, schedulingGates, schedulingGroup: { podGroupName: labels.app } },
      refused('pod group is unschedulable'),
    ),
    namespaced('scheduling.k8s.io/v1beta1/PodGroup', name, { schedulingPolicy: { gang: { minCount: choose(2, 3) } } }),
    namespaced('v1/Service', name, { selector: labels, ports: [{ port: 80 }] }),
    namespaced('policy/v1/PodDisruptionBudget', name, { selector }),
    namespaced('networking.k8s.io/v1/Ingress', name, {
      rules: [{ host: labels.app, http: { paths: [{ backend: {} }] } }],
    }),
    namespaced('networking.k8s.io/v1/NetworkPolicy', name, {
      podSelector: {},
      policyTypes: ['Ingress'],
      ingress: [{ from: [{ namespaceSelector: selector }] }],
    }),
  );
}

void t.test('cached verdicts and values give the same results as fresh ones while objects change', async (t) => {
  const random = seededRandom(1);
  const choose: Choose = (...items) => items[random.below(items.length)]!;
  const record = new ClusterRecord();
  const finder = new ProblemFinder(record, () => true);
  const causesWith = (cache?: Unpacked) =>
    [...record.objects.values()]
      .flatMap((each) => record.versionAt(each) ?? [])
      .map((object) => causeOf(object, new RecordView(record, () => true, nowMs, Infinity, cache)));
  const shared: Unpacked = new Map();
  const seen = new Set<string>();
  for (let step = 1; step <= 400 && t.passing(); step++) {
    const object = randomObject(choose);
    if (random.below(5) === 0) record.remove(object.metadata!.uid!);
    else record.put(idOf(object), { ...object, metadata: { ...object.metadata, resourceVersion: `${step}` } });
    const fresh = await new ProblemFinder(record, () => true).find('', nowMs);
    const actual = [await finder.find('', nowMs), causesWith(shared)];
    const causes = causesWith();
    const expected = [fresh, causes];
    if (!isDeepStrictEqual(actual, expected)) t.strictSame(actual, expected, `step ${step}`);
    for (const cause of causes) seen.add(cause?.what ?? '');
  }
  for (const what of ['shares a/', 'is blocked by', 'selects the same pods', 'waits for another pod', 'more cpu than'])
    t.match([...seen].join('\n'), what, `the run reaches "${what}"`);
});
