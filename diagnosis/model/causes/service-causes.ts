import { serviceNameLabel } from '../../../api/meta/annotations.ts';
import { everything, matcherOfSet, type LabelMatcher } from '../../../api/meta/labels.ts';
import type { Deployment } from '../../../api/types/apps-v1.ts';
import type { CronJob } from '../../../api/types/batch-v1.ts';
import type { Pod, Service, ServicePort } from '../../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { closest } from '../../../base/text/suggest.ts';
import { briefOf } from '../brief.ts';
import type { AnyObject } from '../object.ts';
import { bad, guess, lastEvent, note, suspicion, downgradeToNote, warning, type Cause } from './cause.ts';
import {
  firstCause,
  jobKind,
  kindIds,
  listOf,
  missingCause,
  nameOf,
  namespaceOf,
  abbreviatedList,
  uidOf,
} from './cluster-view.ts';
import type { ClusterView } from './cluster-view.ts';
import { blockedCause, type PodPort } from './network-policies.ts';
import { probedPort } from './probe-causes.ts';
import { containersIn, servicesIn, settingsOf } from './spec-references.ts';

export const sliceKind = 'endpointslices.discovery.k8s.io';
const workloadKinds = ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps', jobKind, 'cronjobs.batch'];

/** Describes the labels of the pods that a selector was probably meant to match. */
export function nearMiss(selector: LabelMatcher, namespace: string, cluster: ClusterView): string {
  const start = `No pod in ${namespace} has ${selector.toString()}.`;
  const [elsewhere] = cluster.pods('', selector);
  const pods = cluster.cached('pods', `distinct in ${namespace}`, () => cluster.pods(namespace, everything));
  const pairsOf = (pod: Pod): string[] =>
    Object.entries(pod.metadata?.labels ?? {})
      .filter(([key]) => !/hash|pod-name|pod-index|uid/.test(key))
      .map((pair) => pair.join('='));
  const wanted = selector.requirements.map(({ key, values }) => `${key}=${values[0]}`);
  const near = wanted.map((pair) => closest(pair, pods.flatMap(pairsOf)));
  const shared = (pod: Pod): number => pairsOf(pod).filter((pair) => near.includes(pair)).length;
  const best = pods.toSorted((a, b) => shared(b) - shared(a))[0];
  if (best !== undefined && shared(best) > 0)
    return `${start} The pods of ${cluster.rootOf(best).name} have ${pairsOf(best).join(',')}.`;
  return elsewhere === undefined
    ? start
    : `${start} Such pods run in ${namespaceOf(elsewhere)}, but a selector matches only in its own namespace.`;
}

/**
 * Returns the matching workloads that are scaled to 0 and whose kind is not in `workloadKinds`. A workload also matches
 * if one of its ReplicaSets does, because an Argo Rollout adds a label only to the templates of its ReplicaSets.
 */
function otherIdleWorkloads(selector: LabelMatcher, namespace: string, cluster: ClusterView): AnyObject[] {
  const matches = (workload: AnyObject): boolean =>
    selector.matches((workload as Deployment).spec?.template?.metadata?.labels ?? {});
  const sets = listOf(cluster, kindIds.ReplicaSet, namespace).filter(matches);
  const owners = new Set(sets.flatMap(({ metadata }) => metadata?.ownerReferences ?? []).map(({ uid }) => uid));
  const customKinds = cluster.links('customresourcedefinitions.apiextensions.k8s.io', '').map(({ name }) => name);
  return [kindIds.ReplicationController, ...customKinds]
    .flatMap((kind) => listOf(cluster, kind, namespace))
    .concat(sets.filter(({ metadata }) => metadata?.ownerReferences === undefined))
    .filter((each) => each.spec?.['replicas'] === 0 && (matches(each) || owners.has(uidOf(each))));
}

/** Returns the workloads whose pod template matches the selector. Old Jobs accumulate, so it returns only one Job. */
export function workloadsOf(selector: LabelMatcher, namespace: string, cluster: ClusterView): AnyObject[] {
  const workloads = workloadKinds
    .flatMap((kind) =>
      kind === jobKind ? (cluster.firstMatch(kind, namespace, selector) ?? []) : listOf(cluster, kind, namespace),
    )
    .filter((workload) => {
      const { spec } = (workload as CronJob).spec?.jobTemplate ?? (workload as Deployment);
      return selector.matches(spec?.template?.metadata?.labels);
    });
  return workloads.length > 0 ? workloads : otherIdleWorkloads(selector, namespace, cluster);
}

/** Matches label keys such as `role` or `leader`. Operators move these between pods, so at times no pod has one. */
const roleLabel = /role|active|standby|leader|primary|master/i;

/** True if the Service's namespace, owner or selector suggests that it is empty on purpose. */
function mayBeEmpty(service: Service, cluster: ClusterView): boolean {
  const { selector = {}, clusterIP } = service.spec ?? {};
  // monitoring tools create headless Services in kube-system for control plane components, which need not be pods
  if (clusterIP === 'None' && namespaceOf(service) === 'kube-system') return true;
  if (service.metadata?.ownerReferences?.length) return true;
  const others = Object.entries(selector).filter(([key]) => !roleLabel.test(key));
  const hasRole = others.length > 0 && others.length < Object.keys(selector).length;
  return hasRole && cluster.pods(namespaceOf(service), matcherOfSet(Object.fromEntries(others))).length > 0;
}

const idleId = 'idle';
const emptyId = 'empty';

/** Returns the cause for a selector that matches no active pod and no workload. */
function unmatchedCause(selector: LabelMatcher, namespace: string, cluster: ClusterView): Cause {
  const ended = cluster.firstMatch('pods', namespace, selector);
  if (ended !== undefined)
    return bad(
      'has no endpoints: its pods have ended or are being deleted',
      `The status of the pod ${nameOf(ended)} is ${briefOf(ended).text}.`,
      'Start a pod that keeps running, such as with a Deployment, or delete the Service.',
      { id: emptyId, follows: [uidOf(ended)] },
    );
  return bad(
    'has no endpoints: its selector matches no pod',
    nearMiss(selector, namespace, cluster),
    guess("Correct the selector, or the labels in the pods' template."),
    { id: emptyId, field: 'spec.selector' },
  );
}

function emptyCause(service: Service, selector: LabelMatcher, cluster: ClusterView): Cause | undefined {
  const workloads = workloadsOf(selector, namespaceOf(service), cluster);
  const isIdle = ({ spec, status }: AnyObject): boolean =>
    (spec?.['replicas'] ?? status?.['desiredNumberScheduled']) === 0;
  const workload = workloads.find((each) => !isIdle(each)) ?? workloads[0];
  if (workload === undefined) {
    const cause = unmatchedCause(selector, namespaceOf(service), cluster);
    const isSure = workloadKinds.every((kind) => cluster.knows(kind, namespaceOf(service)));
    return isSure && !mayBeEmpty(service, cluster) ? cause : downgradeToNote(cause);
  }
  if (workload.kind?.endsWith('Job')) return undefined;
  const name = `the ${workload.kind} ${nameOf(workload)}`;
  if (isIdle(workload)) {
    const [state, advice] =
      workload.kind === 'DaemonSet'
        ? ['selects no node', `Look at ${name}.`]
        : ['is scaled to 0', `Scale ${name} up to use it.`];
    return note(`has no endpoints: ${name} ${state}`, 'Connections to it fail.', advice, { id: idleId });
  }
  return warning(`has no endpoints: ${name} has no pods`, 'Connections to it fail.', `Look at ${name}.`, {
    follows: [uidOf(workload)],
  });
}

export const portsOf = ({ spec }: Pod): PodPort[] =>
  containersIn(spec).flatMap(([{ ports = [] }]) =>
    ports.map(({ containerPort, name, protocol = 'TCP' }) => ({ number: containerPort, name, protocol })),
  );

/** Resolves a Service's targetPort to a port of this pod; undefined if it is a port name that the pod lacks. */
function targetIn(pod: Pod, { port, targetPort = port, protocol = 'TCP' }: ServicePort): PodPort | undefined {
  const declared = portsOf(pod).find(
    (own) => own.protocol === protocol && (own.name === targetPort || own.number === targetPort),
  );
  return declared ?? (typeof targetPort === 'number' ? { number: targetPort, name: undefined, protocol } : undefined);
}

/**
 * True if the pod may listen on the Service's target port. Declaring a port is optional, so ports in probes, commands
 * and environment variables count too. A pod that declares no port may listen on any.
 */
function mayListen(pod: Pod, port: ServicePort): boolean {
  const target = targetIn(pod, port);
  if (target === undefined) return false;
  const containers = containersIn(pod.spec).map(([container]) => container);
  const probed = containers.flatMap((each) => [each.readinessProbe, each.livenessProbe].map(probedPort));
  const same = portsOf(pod).filter(({ number }) => number === target.number);
  if (same.length > 0) return same.some(({ protocol }) => protocol === target.protocol);
  const mentioned = new RegExp(`\\b${target.number}\\b`);
  return (
    portsOf(pod).length === 0 ||
    probed.includes(target.number) ||
    containers.some((each) => mentioned.test(settingsOf(each)))
  );
}

function portCause(ports: readonly ServicePort[], pods: readonly Pod[], cluster: ClusterView): Cause | undefined {
  const podWithoutPort = pods.find((pod) => !ports.some((port) => mayListen(pod, port)));
  const wrong = ports.findIndex((port) => !pods.some((pod) => mayListen(pod, port)));
  const { port, targetPort = port, protocol } = ports[wrong] ?? {};
  const declaredBy = (some: readonly Pod[]): string =>
    abbreviatedList(
      some.flatMap(portsOf).map((own) => `${own.number}/${own.protocol}${own.name ? ` (${own.name})` : ''}`),
    ) || 'no port';
  if (targetPort !== undefined) {
    const isNamed = typeof targetPort === 'string';
    const what = isNamed
      ? `sends to the port "${targetPort}", which its pods do not have`
      : `sends to port ${targetPort}/${protocol}, which its pods do not declare`;
    const cause = bad(
      what,
      `The pods declare ${declaredBy(pods)}.`,
      "Correct targetPort and protocol, or declare the port in the pods' container.",
      { field: `spec.ports.${wrong}` },
    );
    // report a problem only if targetPort is a name and some pod serves none of the Service's ports. Otherwise give a
    // note: a program may listen on an undeclared port, and charts often list ports of disabled features
    return isNamed && podWithoutPort !== undefined ? cause : downgradeToNote(cause);
  }
  // if all target ports are names that this pod lacks, it gets no traffic, so selecting it does no harm
  if (podWithoutPort === undefined || !ports.some((each) => targetIn(podWithoutPort, each))) return undefined;
  return suspicion(
    `also selects the pods of ${cluster.rootOf(podWithoutPort).name}, which lack its port`,
    `They declare ${declaredBy([podWithoutPort])}, so some connections may fail.`,
    'Narrow the selector with a label that only the intended pods have.',
    { field: 'spec.selector' },
  );
}

function selectorCause(service: Service, selector: LabelMatcher, cluster: ClusterView): Cause | undefined {
  const { ports = [], publishNotReadyAddresses, clusterIP } = service.spec ?? {};
  const pods = cluster.pods(namespaceOf(service), selector);
  if (pods.length === 0) return emptyCause(service, selector, cluster);
  // clients of a headless Service connect to the pods' own ports
  const wrongPort = clusterIP === 'None' ? undefined : portCause(ports, pods, cluster);
  if (wrongPort !== undefined && wrongPort.level !== 'good') return wrongPort;
  if (publishNotReadyAddresses !== true && pods.every((pod) => briefOf(pod as AnyObject).level !== 'good')) {
    return warning('has no ready pod', 'Connections to it fail.', 'Look at its pods.', { follows: pods.map(uidOf) });
  }
  const blocked = pods.flatMap((pod) =>
    ports.map((port) => {
      const target = targetIn(pod, port);
      return target && blockedCause(pod, target, cluster);
    }),
  );
  return (blocked.every(Boolean) ? blocked[0] : undefined) ?? wrongPort;
}

function manualCause(service: Service, cluster: ClusterView): Cause | undefined {
  // the control plane manages the endpoints of these Services, and simulated nodes need no nameserver
  if (/^(default\/kubernetes|kube-system\/kube-dns)$/.test(`${namespaceOf(service)}/${nameOf(service)}`))
    return undefined;
  const isOwn = ({ metadata, endpoints }: EndpointSlice): boolean =>
    metadata?.labels?.[serviceNameLabel] === nameOf(service) && Boolean(endpoints?.length);
  if (
    !cluster.knows(sliceKind, namespaceOf(service)) ||
    listOf<EndpointSlice>(cluster, sliceKind, namespaceOf(service)).some(isOwn)
  )
    return undefined;
  return suspicion(
    'has no endpoints: it has no selector',
    'No EndpointSlice lists addresses for it either.',
    'Add a selector, or create an EndpointSlice for it.',
    { id: emptyId, field: 'spec' },
  );
}

function balancerCause(service: Service, cluster: ClusterView): Cause | undefined {
  if (service.spec?.type !== 'LoadBalancer' || service.status?.loadBalancer?.ingress?.length) return undefined;
  const failure = cluster.events(service).findLast(({ isWarning }) => isWarning);
  const { loadBalancerClass } = service.spec;
  const why =
    failure?.message ??
    `No controller has created a load balancer${loadBalancerClass ? ` of the class ${loadBalancerClass}` : ''} for it.`;
  const advice = loadBalancerClass
    ? 'Install the controller of that class, or create the Service without loadBalancerClass.'
    : "Check the cluster's load balancer controller, or use the type NodePort.";
  return warning('has no external address', why, guess(advice), {
    level: lastEvent(cluster.events(service), 'SyncLoadBalancerFailed') ? 'bad' : 'wait',
    field: 'spec.type',
  });
}

/** Returns why connections to the Service from inside the cluster fail. It ignores the load balancer. */
function endpointCause(service: Service, cluster: ClusterView): Cause | undefined {
  const { selector = {}, externalName } = service.spec ?? {};
  if (externalName)
    return firstCause(servicesIn(externalName), (each) =>
      missingCause('does not resolve', { ...each, field: 'spec.externalName' }, cluster),
    );
  if (!cluster.knows('pods', namespaceOf(service))) return undefined;
  return Object.keys(selector).length === 0
    ? manualCause(service, cluster)
    : selectorCause(service, matcherOfSet(selector), cluster);
}

export function serviceCause(service: Service, cluster: ClusterView): Cause | undefined {
  const cause = endpointCause(service, cluster);
  if (!cluster.knows('pods', namespaceOf(service))) return cause;
  const balancer = balancerCause(service, cluster);
  if (cause === undefined || cause.level === 'good') return balancer ?? cause;
  // an object has only one cause, so name both faults in it: fixing the pods would not fix the load balancer
  return balancer?.level === 'bad' ? { ...balancer, what: `${balancer.what}, and ${cause.what}` } : cause;
}

export interface Backend {
  readonly namespace: string;
  readonly name: string;
  /** the Service's port, by number or name; undefined for any port */
  readonly port: number | string | undefined;
  readonly field: string;
  /** true if the API server calls this Service, so that having no pods is a problem even if it is intended */
  readonly isAlwaysCalled?: boolean;
}

/** Returns why requests to a port of a Service fail. `effect` starts the message, as in `cannot route: …`. */
export function backendCause(effect: string, backend: Backend, cluster: ClusterView): Cause | undefined {
  const { namespace, name, port, field } = backend;
  const service = cluster.get<Service>('services', namespace, name);
  if (service === undefined) return missingCause(effect, { kind: 'Service', namespace, name, field }, cluster);
  const { ports = [], externalName } = service.spec ?? {};
  if (port !== undefined && !externalName && !ports.some((own) => own.port === port || own.name === port)) {
    const portTexts = ports.map((own) => `${own.port}${own.name ? ` (${own.name})` : ''}`);
    const why = `The Service has ${abbreviatedList(portTexts)}.`;
    return bad(
      `${effect}: the Service ${name} has no port ${port}`,
      why,
      'Use a port of the Service, not a port of its pods.',
      { field },
    );
  }
  const cause = endpointCause(service, cluster);
  if (cause === undefined) return undefined;
  const isUnserved = backend.isAlwaysCalled === true && [idleId, emptyId].includes(cause.id);
  if (cause.level === 'good' && !isUnserved) return undefined;
  return {
    ...cause,
    ...(cause.level === 'good' && { level: 'bad', why: 'The API server has no address to call.' }),
    what: `${effect}: the Service ${name} ${cause.what}`,
    field,
    // a Service that is empty on purpose is not at fault, so the caller is the root cause
    follows: cause.level === 'good' ? undefined : [uidOf(service)],
    explains: undefined,
  };
}
