import { getOwn } from '../../../api/meta/clone.ts';
import { nodeSelectionOf } from '../../../api/pods/node-selection.ts';
import { entryWithoutClaim } from '../../../api/pods/pod-resource-claims.ts';
import { amountOf, podRequests } from '../../../api/pods/pod-resources.ts';
import { untoleratedTaint } from '../../../api/pods/tolerations.ts';
import type { Container, Node, Pod } from '../../../api/types/core-v1.ts';
import { bad, causeByRules, guess, warning, type Cause, type Rule } from './cause.ts';
import { providerAdvice, uninitializedTaint } from './cluster-causes.ts';
import { listOf, missingCause, msSince, nameOf, abbreviatedList, uidOf, type ClusterView } from './cluster-view.ts';
import { gangCause, refusalOf } from './gang-cause.ts';
import { containersIn } from './spec-references.ts';

/** A running scheduler binds a new pod, or marks it unschedulable, within this time. */
const answerMsMax = 10_000;
const effect = 'cannot start: ';

/**
 * Rewords the scheduler's reasons to complete the sentence "the node has …": `Insufficient cpu` → `too little
 * free cpu`. Unknown reasons keep Kubernetes' wording.
 */
const refusalWords: readonly (readonly [RegExp, string])[] = [
  [/^Insufficient (.+)$/, 'too little free $1'],
  [/^Too many pods$/, 'reached its pod limit'],
  [/^node\(s\) had untolerated taint\(?s?\)?:? ?(.*)$/, 'a taint that the pod does not tolerate $1'],
  [/^node\(s\) didn't match Pod's node affinity\/selector$/, 'labels that the pod does not select'],
  [/^node\(s\) were unschedulable$/, 'been cordoned'],
  [/^node\(s\) didn't have free ports for the requested pod ports$/, 'the requested host port in use'],
  [/^node\(s\) didn't match pod anti-affinity rules$/, 'a pod that matches the anti-affinity'],
  [/^node\(s\) didn't match pod affinity rules$/, 'no pod that matches the affinity'],
  [/^node\(s\) didn't match pod topology spread constraints.*$/, 'too many of these pods for the spread constraints'],
];

export function refusalText(reason: string): string {
  for (const [pattern, text] of refusalWords) {
    if (pattern.test(reason)) return reason.replace(pattern, text).trim();
  }
  return reason;
}

/**
 * Rules that explain failures of the filters that the scheduler runs last. These rules are tried first, because a node
 * that fails such a filter has passed the earlier ones, and so is the closest to fitting.
 */
const lateRules: readonly Rule[] = [
  [
    /^(?=.*Insufficient ).*resourceclaim not available on the node/,
    'its ResourceClaim ties it to a node that has too little room',
    guess('Lower the requests of the pods that share the claim, or give each pod its own claim.'),
    'spec.resourceClaims',
  ],
  [
    /cannot allocate all claims|resourceclaim|device class/i,
    'no node has the devices that it claims',
    guess('Check its ResourceClaim, the DeviceClass, and that the driver publishes ResourceSlices.'),
    'spec.resourceClaims',
  ],
  [
    /existing pods anti-affinity/,
    'other pods do not allow it on their nodes',
    'Relax the podAntiAffinity of those pods, or add a node.',
  ],
  [
    /pod anti-affinity/,
    'its anti-affinity conflicts with a pod on every suitable node',
    'Make the podAntiAffinity preferred, run fewer replicas, or add a node. A rollout needs a spare node, or maxUnavailable: 1.',
    'spec.affinity.podAntiAffinity',
  ],
  [
    /pod affinity/,
    'its affinity requires a pod that runs on no suitable node',
    'Start that pod, or correct the labels and the topologyKey of the podAffinity.',
    'spec.affinity.podAffinity',
  ],
  [
    /missing required label/,
    'the nodes lack the label of its topology spread constraint',
    guess('Correct the topologyKey, or label the nodes.'),
    'spec.topologySpreadConstraints',
  ],
  [
    /topology spread/,
    'it cannot be spread as evenly as it demands',
    'Raise maxSkew, lower minDomains, use ScheduleAnyway, or make room in the other zones.',
    'spec.topologySpreadConstraints',
  ],
  [
    /PersistentVolume's node affinity|volume node affinity|volume zone/,
    'its volume is on a node that it cannot use',
    "Make the volume's node available to the pod, or recreate the PersistentVolume with another nodeAffinity. If that node is gone, delete the claim.",
    'spec.volumes',
  ],
  [
    /available persistent volumes to bind|enough free storage/,
    'no PersistentVolume suits its claim',
    "Create a volume with the claim's class, size and access mode, or use a class with a provisioner.",
    'spec.volumes',
  ],
  [
    /ReadWriteOncePod|no available disk/,
    'another pod uses its volume, which cannot be shared',
    'Give each pod a claim of its own, or run one replica with the strategy Recreate.',
    'spec.volumes',
  ],
  [/max volume count/, 'the nodes cannot attach more volumes', 'Add a node, or use fewer volumes.', 'spec.volumes'],
  [/Too many pods/, 'the nodes have reached their pod limit', 'Remove pods, or add a node.'],
];
const portRule: Rule = [
  /free ports/,
  'its host port is in use on each node',
  'Remove hostPort and use a Service, or run at most one such pod for each node.',
  'spec.containers',
];

const amountText = (resource: string, amount: number): string => {
  if (resource === 'cpu') return `${amount / 1000} cpu`;
  return /memory|storage|hugepages/.test(resource)
    ? `${Math.round(amount / 2 ** 20)}Mi of ${resource}`
    : `${amount} ${resource}`;
};

const blockingTaint = (pod: Pod, { spec }: Node): ReturnType<typeof untoleratedTaint> =>
  untoleratedTaint(spec?.taints, pod.spec?.tolerations, ['NoSchedule', 'NoExecute']);

function resourceCause(pod: Pod, resource: string, cluster: ClusterView): Cause {
  const { nodeSelector, affinity, tolerations } = pod.spec ?? {};
  const inputs = JSON.stringify([resource, nodeSelector, affinity?.nodeAffinity, tolerations]);
  const amounts = cluster.cached('nodes', `allocatable ${inputs}`, () =>
    listOf<Node>(cluster, 'nodes')
      .filter(nodeSelectionOf(pod))
      .filter((node) => blockingTaint(pod, node) === undefined)
      .map(({ status }) => amountOf(resource, status?.allocatable?.[resource] ?? '0')),
  );
  const noun = amounts.length === listOf(cluster, 'nodes').length ? 'node' : 'suitable node';
  const wanted = podRequests(pod)[resource] ?? 0;
  const most = Math.max(0, ...amounts);
  const why = `It requests ${amountText(resource, wanted)}.`;
  const requestOf = ({ resources }: Container): number => amountOf(resource, resources?.requests?.[resource] ?? '0');
  const [largest, path] = containersIn(pod.spec).sort(([a], [b]) => requestOf(b) - requestOf(a))[0] ?? [];
  const more = { field: largest && requestOf(largest) > 0 ? `${path}.resources` : 'spec' };
  if (amounts.length === 0 || wanted <= most)
    return bad(
      `${effect}no ${noun} has enough free ${resource}`,
      why,
      'Lower its request or those of other pods, or add a node.',
      more,
    );
  if (most === 0)
    return bad(
      `${effect}no ${noun} offers ${resource}`,
      why,
      guess('Correct the name of the resource, or install its device plugin.'),
      more,
    );
  return bad(
    `${effect}it requests more ${resource} than any ${noun} has`,
    `${why} The largest ${noun} has ${amountText(resource, most)}.`,
    'Lower the request and check its unit, or add a larger node.',
    more,
  );
}

/** Returns why a pod's nodeSelector and node affinity select no node; undefined if they select one. */
export function selectionCause(pod: Pod, nodes: readonly Node[]): Cause | undefined {
  if (nodes.some(nodeSelectionOf(pod))) return undefined;
  const valuesOf = (key: string): string[] => nodes.flatMap(({ metadata }) => getOwn(metadata?.labels, key) ?? []);
  const [key, value] = Object.entries(pod.spec?.nodeSelector ?? {}).find(([k, v]) => !valuesOf(k).includes(v)) ?? [];
  if (key !== undefined) {
    const why =
      valuesOf(key).length === 0
        ? `No node has ${key} at all.`
        : `Nodes have ${key}=${abbreviatedList(valuesOf(key))}.`;
    // the kubelet sets these labels from the machine, so do not suggest changing them
    const isFixed = /^(beta\.)?kubernetes\.io\/(os|arch|hostname)$/.test(key);
    const cure = isFixed ? 'add such a node' : `run \`kubectl label node NAME ${key}=${value}\``;
    return bad(`${effect}no node has the label ${key}=${value}`, why, `Correct the nodeSelector, or ${cure}.`, {
      field: 'spec.nodeSelector',
    });
  }
  const terms = pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const wanted = terms?.map(({ matchExpressions = [], matchFields = [] }) =>
    [...matchExpressions, ...matchFields]
      .map((each) => [each.key, each.operator, each.values?.join()].join(' ').trim())
      .join(' and '),
  );
  const [part, field] = wanted
    ? ['node affinity', 'spec.affinity.nodeAffinity']
    : ['nodeSelector', 'spec.nodeSelector'];
  return bad(
    `${effect}no node matches its ${part}`,
    wanted ? `It requires ${wanted.join(', or ')}.` : 'No node has all labels of the nodeSelector.',
    `Correct the ${part}, or label a node.`,
    { field },
  );
}

/** Returns a cause if taints keep a pod off all the nodes that it selects. */
export function taintCause(pod: Pod, nodes: readonly Node[]): Cause | undefined {
  const selected = nodes.filter(nodeSelectionOf(pod));
  const tainted = selected.flatMap((node) => {
    const taint = blockingTaint(pod, node);
    return taint === undefined ? [] : [{ node, taint }];
  });
  // taints are not the cause if the pod tolerates all taints of some selected node
  if (tainted.length < selected.length) return undefined;
  // prefer to report a taint of a worker node, because few pods are meant for the control plane
  const others = tainted.filter((each) => !each.taint.key.startsWith('node-role.kubernetes.io/'));
  const { node, taint } =
    others.find((each) => !each.taint.key.startsWith('node.kubernetes.io/')) ?? others[0] ?? tainted[0] ?? {};
  if (node === undefined || taint === undefined) return undefined;
  const text = `${taint.key}${taint.value ? `=${taint.value}` : ''}:${taint.effect}`;
  const why = `${nameOf(node)} has the taint ${text}.`;
  if (taint.key === 'node.kubernetes.io/unschedulable')
    return bad(`${effect}the nodes that suit it are cordoned`, why, `Run \`kubectl uncordon ${nameOf(node)}\`.`);
  if (taint.key === uninitializedTaint)
    return bad(`${effect}the cloud provider has not initialized its nodes`, why, providerAdvice, {
      follows: [uidOf(node)],
    });
  if (taint.key.startsWith('node.kubernetes.io/'))
    return bad(`${effect}the nodes that suit it do not work`, why, 'Repair the node.', { follows: [uidOf(node)] });
  return bad(
    `${effect}it does not tolerate the taint ${text}`,
    why,
    'Add a toleration for it, or remove the taint from the node.',
    { field: 'spec.tolerations' },
  );
}

/** Returns a cause if a pod needs a node of its own, and the nodes that are left for it are cordoned. */
function cordonCause(pod: Pod, message: string, nodes: readonly Node[]): Cause | undefined {
  if (!/free ports|pod anti-affinity/.test(message) || !message.includes('were unschedulable')) return undefined;
  const cordoned = nodes.filter(nodeSelectionOf(pod)).find(({ spec }) => spec?.unschedulable === true);
  if (cordoned === undefined) return undefined;
  const name = nameOf(cordoned);
  return bad(
    `${effect}${name} is cordoned, and no other node suits it`,
    message,
    `Run \`kubectl uncordon ${name}\`, or add a node.`,
  );
}

function refusalCause(pod: Pod, message: string, cluster: ClusterView): Cause {
  if (/no nodes available|^0\/0 nodes/.test(message))
    return bad(`${effect}the cluster has no nodes`, message, 'Add a node.');
  const nodes = listOf<Node>(cluster, 'nodes');
  const lacking = /Insufficient ([\w./-]*\w)/.exec(message)?.[1];
  const ruled =
    cordonCause(pod, message, nodes) ??
    causeByRules(lacking === undefined ? [...lateRules, portRule] : lateRules, effect, message);
  if (ruled !== undefined) return { ...ruled, wantsNode: true };
  const cause =
    (lacking === undefined ? undefined : resourceCause(pod, lacking, cluster)) ??
    (nodes.length === 0 ? undefined : (selectionCause(pod, nodes) ?? taintCause(pod, nodes))) ??
    bad(`${effect}no node suits it`, '', "Change the pod or the nodes as the scheduler's message says.");
  return { ...cause, why: `${cause.why} ${message}`.trim(), wantsNode: true };
}

/** Returns why a pod has no node. */
export function schedulingCause(pod: Pod, cluster: ClusterView): Cause | undefined {
  const { nodeName, schedulerName = 'default-scheduler', schedulingGates = [] } = pod.spec ?? {};
  if (nodeName)
    return missingCause('cannot run', { kind: 'Node', namespace: '', name: nodeName, field: 'spec.nodeName' }, cluster);
  if (schedulingGates.length > 0) {
    return warning(
      `waits for the scheduling gate ${abbreviatedList(schedulingGates.map(({ name }) => name))}`,
      'The pod gets no node while it has a gate.',
      'Check the program that should remove the gate, or remove it yourself.',
      { field: 'spec.schedulingGates' },
    );
  }
  const isLate = msSince(pod.metadata?.creationTimestamp, cluster) > answerMsMax;
  const template = entryWithoutClaim(pod)?.resourceClaimTemplateName;
  if (template !== undefined) {
    return bad(
      `waits for a claim from the ResourceClaimTemplate ${template}`,
      'The pod gets no node until the claim is created.',
      guess("Check the pod's events: a ResourceQuota or an admission policy may refuse the claim."),
      { level: isLate ? 'bad' : 'wait', field: 'spec.resourceClaims' },
    );
  }
  const ofGang = gangCause(pod, cluster);
  if (ofGang !== undefined) return ofGang;
  const nominated = pod.status?.nominatedNodeName;
  const refusal = refusalOf(pod);
  if (refusal !== undefined && nominated) {
    const evicted = `The scheduler has evicted pods of lower priority from ${nominated}.`;
    return warning(`waits for room on ${nominated}`, evicted, 'Wait until those pods have ended.');
  }
  if (refusal !== undefined) return refusalCause(pod, refusal, cluster);
  const why = 'No scheduler has processed this pod.';
  if (schedulerName === 'default-scheduler')
    return isLate ? bad('waits for the scheduler', why, guess('Check that the scheduler runs.')) : undefined;
  return bad(
    `waits for the scheduler ${schedulerName}`,
    why,
    guess('Install that scheduler, or remove schedulerName.'),
    {
      level: isLate ? 'bad' : 'wait',
      field: 'spec.schedulerName',
    },
  );
}
