import { everything, matcherOfSelector } from '../../../api/meta/labels.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../../api/types/networking-v1.ts';
import { suspicion, type Cause } from './cause.ts';
import { firstCause, listOf, nameOf, namespaceOf, abbreviatedList, type ClusterView } from './cluster-view.ts';

export const policyKind = 'networkpolicies.networking.k8s.io';

/** A port of a pod. */
export interface PodPort {
  readonly number: number;
  readonly name: string | undefined;
  readonly protocol: string;
}

/** Returns the policies that restrict a pod's traffic in one direction. */
export const policiesOf = (pod: Pod, direction: 'Ingress' | 'Egress', cluster: ClusterView): NetworkPolicy[] =>
  listOf<NetworkPolicy>(cluster, policyKind, namespaceOf(pod)).filter(
    ({ spec }) =>
      spec?.policyTypes?.includes(direction) && matcherOfSelector(spec.podSelector ?? {}).matches(pod.metadata?.labels),
  );

const allows = (ports: readonly NetworkPolicyPort[] = [], { number, name, protocol }: PodPort): boolean =>
  ports.length === 0 ||
  ports.some(({ port, endPort, protocol: allowed = 'TCP' }) => {
    if (allowed !== protocol) return false;
    return typeof port === 'number'
      ? port <= number && number <= (endPort ?? port)
      : port === undefined || port === name;
  });

/** True if this `from` entry of a NetworkPolicy selects a client, or if we cannot tell. */
function mayExist(
  { ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer,
  own: string,
  cluster: ClusterView,
): boolean {
  if (ipBlock !== undefined || !cluster.knows('pods', '') || !cluster.knows('namespaces', '')) return true;
  const inNamespace = matcherOfSelector(namespaceSelector);
  const namespaces = namespaceSelector
    ? cluster.cached('namespaces', `matching ${JSON.stringify(namespaceSelector)}`, () =>
        listOf(cluster, 'namespaces')
          .filter(({ metadata }) => inNamespace.matches(metadata?.labels))
          .map(nameOf),
      )
    : [own];
  const selector = podSelector ? matcherOfSelector(podSelector) : everything;
  return namespaces.some((namespace) => selector.empty || cluster.pods(namespace, selector).length > 0);
}

/** Returns a cause if NetworkPolicies block all clients from this port of the pod. */
export function blockedCause(pod: Pod, port: PodPort, cluster: ClusterView): Cause | undefined {
  const policies = policiesOf(pod, 'Ingress', cluster);
  if (policies.length === 0) return undefined;
  const rules = policies.flatMap(({ spec }) => spec?.ingress ?? []);
  const open = rules.filter(({ ports }) => allows(ports, port));
  if (open.some(({ from = [] }) => from.length === 0 || from.some((peer) => mayExist(peer, namespaceOf(pod), cluster))))
    return undefined;
  const what = `is blocked by the NetworkPolicy ${abbreviatedList(policies.map(nameOf))}`;
  if (rules.length === 0)
    return suspicion(
      what,
      'The policy selects the pods of the Service and allows no traffic to them.',
      'Add an ingress rule for the clients.',
    );
  if (open.length === 0)
    return suspicion(
      what,
      `No ingress rule allows port ${port.number} of the pods.`,
      "Allow that port in the policy. Policies match the pods' port, not the Service's.",
    );
  return suspicion(
    what,
    'The rules allow only clients that do not exist: their selectors match no pod.',
    'Correct the labels in `from`. Clients in other namespaces need a namespaceSelector.',
  );
}

const dnsPort: PodPort = { number: 53, name: 'dns', protocol: 'UDP' };

/** True if the pod's egress policies block all queries to the cluster's DNS server. */
export function blocksDns(pod: Pod, cluster: ClusterView): boolean {
  const policies = policiesOf(pod, 'Egress', cluster);
  if (policies.length === 0 || pod.spec?.hostNetwork === true) return false;
  const leavesNamespace = ({ ipBlock, namespaceSelector }: NetworkPolicyPeer): boolean =>
    Boolean(ipBlock ?? namespaceSelector) || namespaceOf(pod) === 'kube-system';
  return !policies
    .flatMap(({ spec }) => spec?.egress ?? [])
    .some(({ ports, to = [] }) => allows(ports, dnsPort) && (to.length === 0 || to.some(leavesNamespace)));
}

function dnsCause(pod: Pod, policy: NetworkPolicy, cluster: ClusterView): Cause | undefined {
  const policies = policiesOf(pod, 'Egress', cluster);
  // several policies may select the pod, so report the problem only for the first of them
  if (nameOf(policies[0] ?? {}) !== nameOf(policy) || !blocksDns(pod, cluster)) return undefined;
  const rules = policies.flatMap(({ spec }) => spec?.egress ?? []);
  const why =
    rules.length === 0
      ? 'It allows these pods no outgoing traffic at all.'
      : 'No egress rule allows UDP port 53, so these pods cannot resolve names.';
  return suspicion(
    `blocks DNS for ${cluster.rootOf(pod).name}`,
    why,
    'Add an egress rule for port 53, UDP and TCP, to the namespace kube-system.',
    { field: 'spec.egress' },
  );
}

export function policyCause(policy: NetworkPolicy, cluster: ClusterView): Cause | undefined {
  const selector = matcherOfSelector(policy.spec?.podSelector ?? {});
  const pods = cluster.pods(namespaceOf(policy), selector);
  if (pods.length > 0 || selector.empty || !cluster.knows('pods', namespaceOf(policy)))
    return firstCause(pods, (pod) => dnsCause(pod, policy, cluster));
  return suspicion(
    'applies to no pod',
    `No pod in its namespace has ${selector.toString()}.`,
    'Correct the podSelector.',
    {
      field: 'spec.podSelector',
    },
  );
}
