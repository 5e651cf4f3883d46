import { matcherOfSelector, matcherOfSet } from '../../api/meta/labels.ts';
import type { Service } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import type { Ingress, NetworkPolicyIngressRule, NetworkPolicyPeer } from '../../api/types/networking-v1.ts';
import { nameOf, namespaceOf, type ClusterView } from '../../diagnosis/model/causes/cluster-view.ts';
import { policiesOf, policyKind } from '../../diagnosis/model/causes/network-policies.ts';
import { routesOf } from '../../diagnosis/model/causes/route-causes.ts';
import { backendCause } from '../../diagnosis/model/causes/service-causes.ts';
import type { AnyObject } from '../../diagnosis/model/object.ts';
import type { RelatedRow, RelatedTable } from './object-view.ts';

const rowsMax = 200;

function endpointRows(namespace: string, slices: readonly EndpointSlice[]): RelatedRow[] {
  const rows = slices.flatMap(({ endpoints, ports }) =>
    (endpoints ?? []).map(({ addresses, conditions, targetRef, nodeName = '' }): RelatedRow => {
      const state = conditions?.terminating ? 'terminating' : conditions?.ready === false ? 'not ready' : 'ready';
      const portsText = (ports ?? []).map(({ port = 'any', protocol }) => `${port}/${protocol}`).join(', ');
      return {
        level: state === 'ready' ? 'good' : 'wait',
        title: addresses.join(', '),
        link:
          targetRef?.kind === 'Pod'
            ? { kind: 'pods', namespace: targetRef.namespace || namespace, name: targetRef.name ?? '' }
            : undefined,
        texts: [portsText || 'no port', nodeName, state],
      };
    }),
  );
  return rows.sort(
    (a, b) => b.level.localeCompare(a.level, 'en') || a.title.localeCompare(b.title, 'en', { numeric: true }),
  );
}

function peerText({ ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer): string {
  if (ipBlock !== undefined) return `${ipBlock.cidr}${ipBlock.except ? ` except ${ipBlock.except.join(', ')}` : ''}`;
  const selected = (things: string, selector: typeof podSelector = {}): string => {
    const labels = matcherOfSelector(selector).toString();
    return labels === '' ? `all ${things}` : `${things} with ${labels}`;
  };
  return `${selected('pods', podSelector)} in ${namespaceSelector ? selected('namespaces', namespaceSelector) : 'this namespace'}`;
}

function ruleText({ from = [], ports = [] }: NetworkPolicyIngressRule): string {
  const portTexts = ports.map(
    ({ port = 'any', endPort, protocol }) => `${port}${endPort ? `-${endPort}` : ''}/${protocol}`,
  );
  return `allows ${from.map(peerText).join(' and ') || 'all clients'} on ${portTexts.join(', ') || 'all ports'}`;
}

function policyRows(service: Service, cluster: ClusterView): RelatedRow[] {
  const namespace = namespaceOf(service);
  const selector = matcherOfSet(service.spec?.selector ?? {});
  const policies = selector.empty
    ? []
    : cluster.pods(namespace, selector).flatMap((pod) => policiesOf(pod, 'Ingress', cluster));
  return [...new Map(policies.map((policy) => [nameOf(policy), policy]))].map(([name, { spec }]) => ({
    level: 'good',
    title: '',
    link: { kind: policyKind, namespace, name },
    texts: [spec?.ingress?.map(ruleText).join('; ') || 'allows no client'],
  }));
}

const ruleRows = (ingress: Ingress, cluster: ClusterView): RelatedRow[] =>
  routesOf(ingress).map(({ address, field, backend: { service, resource } }) => {
    const namespace = namespaceOf(ingress);
    if (service === undefined) return { level: 'good', title: address, texts: [`${resource?.kind} ${resource?.name}`] };
    const name = service.name;
    const port = service.port?.number ?? service.port?.name;
    const cause = backendCause('fails', { namespace, name, port, field }, cluster);
    return {
      level: cause?.level ?? 'good',
      title: address,
      link: { kind: 'services', namespace, name },
      texts: [`port ${port}`, cause?.what ?? ''],
    };
  });

const tableOf = (title: string, rows: readonly RelatedRow[], none: string): RelatedTable => ({
  title,
  rows: rows.slice(0, rowsMax),
  remark: rows.length === 0 ? none : rows.length > rowsMax ? `and ${rows.length - rowsMax} more` : '',
});

/**
 * Returns tables that show where a Service or an Ingress sends requests. `slices` are the Service's EndpointSlices;
 * undefined if they are unknown.
 */
export function networkTables(
  kind: string,
  object: AnyObject,
  slices: readonly EndpointSlice[] | undefined,
  cluster: ClusterView,
): RelatedTable[] {
  if (kind === 'ingresses.networking.k8s.io') return [tableOf('Rules', ruleRows(object as Ingress, cluster), 'None')];
  if (kind !== 'services' || object.spec?.['type'] === 'ExternalName') return [];
  const namespace = namespaceOf(object);
  return [
    ...(slices === undefined
      ? []
      : [tableOf('Endpoints', endpointRows(namespace, slices), 'None, so connections fail')]),
    ...(cluster.knows(policyKind, namespace)
      ? [
          tableOf(
            'Network policies',
            policyRows(object as Service, cluster),
            'None, so traffic to its pods is unrestricted',
          ),
        ]
      : []),
  ];
}
