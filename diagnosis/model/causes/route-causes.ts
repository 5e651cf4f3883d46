import type { Ingress, IngressBackend } from '../../../api/types/networking-v1.ts';
import type { AnyObject, Condition } from '../object.ts';
import { bad, suspicion, downgradeToNote, type Cause } from './cause.ts';
import { firstCause, listOf, missingCause, nameOf, namespaceOf, type ClusterView } from './cluster-view.ts';
import { backendCause } from './service-causes.ts';

const effect = 'cannot route requests';

export interface IngressRoute {
  /** `shop.example.com/cart`; `*` stands for all hosts */
  readonly address: string;
  readonly backend: IngressBackend;
  readonly field: string;
}

export const routesOf = ({ spec }: Ingress): IngressRoute[] => [
  ...(spec?.rules ?? []).flatMap(({ host = '*', http }, i) =>
    (http?.paths ?? []).map(({ path = '/', backend }, k) => ({
      address: host + path,
      backend,
      field: `spec.rules.${i}.http.paths.${k}.backend`,
    })),
  ),
  ...(spec?.defaultBackend
    ? [{ address: 'other requests', backend: spec.defaultBackend, field: 'spec.defaultBackend' }]
    : []),
];

/** Picks the worst cause. A fault of the object itself ranks first, then a symptom of another fault, then a note. */
const worstOf = (causes: readonly (Cause | undefined)[]): Cause | undefined =>
  causes.find((cause) => cause !== undefined && cause.follows === undefined && cause.level !== 'good') ??
  causes.find((cause) => cause !== undefined && cause.level !== 'good') ??
  causes.find((cause) => cause !== undefined);

const ingressKind = 'ingresses.networking.k8s.io';
const isCanary = ({ metadata }: Ingress): boolean =>
  Object.keys(metadata?.annotations ?? {}).some((key) => key.endsWith('/canary'));
const orderOf = (ingress: Ingress): string => `${ingress.metadata?.creationTimestamp} ${nameOf(ingress)}`;

function rivalCause(ingress: Ingress, cluster: ClusterView): Cause | undefined {
  if (isCanary(ingress)) return undefined;
  const namespace = namespaceOf(ingress);
  const byAddress = cluster.cached(ingressKind, `by address in ${namespace}`, () => {
    const routes = listOf<Ingress>(cluster, ingressKind, namespace).flatMap((other) =>
      routesOf(other).map(({ address }) => ({ address, other })),
    );
    return Map.groupBy(routes, ({ address }) => address);
  });
  const isRival = (other: Ingress): boolean =>
    orderOf(other) < orderOf(ingress) &&
    other.spec?.ingressClassName === ingress.spec?.ingressClassName &&
    !isCanary(other);
  return firstCause(routesOf(ingress), ({ address, field }) => {
    // ignore rules without a host, which are often meant as a fallback
    if (!/^\w.*\//.test(address)) return undefined;
    const rival = byAddress.get(address)?.find(({ other }) => isRival(other))?.other;
    return (
      rival &&
      suspicion(
        `shares ${address} with the Ingress ${nameOf(rival)}`,
        'Only one of them gets the requests.',
        'Change the host or the path in one of the two Ingresses.',
        { field },
      )
    );
  });
}

export function ingressCause(ingress: Ingress, cluster: ClusterView): Cause | undefined {
  const namespace = namespaceOf(ingress);
  const { ingressClassName = '', tls = [] } = ingress.spec ?? {};
  const backends = routesOf(ingress).map(({ backend: { service }, field }) =>
    // with AWS's controller, the port name `use-annotation` means that the backend is an action, not a Service
    service && service.port?.name !== 'use-annotation'
      ? backendCause(
          effect,
          { namespace, name: service.name, port: service.port?.number ?? service.port?.name, field },
          cluster,
        )
      : undefined,
  );
  const secrets = tls.map(({ secretName: name = '' }, i) =>
    missingCause('has no TLS certificate', { kind: 'Secret', namespace, name, field: `spec.tls.${i}` }, cluster),
  );
  const noClass = missingCause(
    'has no controller',
    { kind: 'IngressClass', namespace: '', name: ingressClassName, field: 'spec.ingressClassName' },
    cluster,
  );
  // a controller that has reported an address serves the Ingress, even without an IngressClass
  const hasAddress = Boolean(ingress.status?.loadBalancer?.ingress?.length);
  return worstOf([
    ...backends,
    // a missing TLS Secret is only a note, because ingress controllers fall back on a default certificate
    ...secrets.map((cause) => cause && downgradeToNote(cause)),
    rivalCause(ingress, cluster),
    noClass && !hasAddress
      ? downgradeToNote({
          ...noClass,
          why: `${noClass.why} In a cluster of \`kuorum up\`, the balancer still follows its rules for hosts and paths.`,
        })
      : undefined,
  ]);
}

const gatewayGroup = 'gateway.networking.k8s.io';

interface GatewayRef {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
  readonly port?: number;
  readonly weight?: number;
}

/** The fields of Gateways and of routes that matter here. */
interface GatewayObject {
  readonly spec?: {
    readonly gatewayClassName?: string;
    readonly parentRefs?: readonly GatewayRef[];
    readonly rules?: readonly { readonly backendRefs?: readonly GatewayRef[] }[];
  };
  readonly status?: Partial<Record<'parents' | 'listeners', readonly { readonly conditions?: readonly Condition[] }[]>>;
}

/** Diagnoses a Gateway or a route of the Gateway API. */
export function gatewayCause(object: AnyObject, cluster: ClusterView): Cause | undefined {
  const { spec = {}, status = {} } = object as GatewayObject;
  const own = namespaceOf(object);
  const parents = (spec.parentRefs ?? []).map(({ group = gatewayGroup, kind = 'Gateway', namespace = own, name }, i) =>
    group === gatewayGroup && kind === 'Gateway'
      ? missingCause(effect, { kind, namespace, name, field: `spec.parentRefs.${i}` }, cluster)
      : undefined,
  );
  const backends = (spec.rules ?? []).flatMap(({ backendRefs = [] }, i) =>
    backendRefs.map(({ group = '', kind = 'Service', namespace = own, name, port, weight }, k) =>
      group === '' && kind === 'Service' && weight !== 0
        ? backendCause(effect, { namespace, name, port, field: `spec.rules.${i}.backendRefs.${k}` }, cluster)
        : undefined,
    ),
  );
  const noClass = missingCause(
    'has no controller',
    { kind: 'GatewayClass', namespace: '', name: spec.gatewayClassName ?? '', field: 'spec.gatewayClassName' },
    cluster,
  );
  const refusal = (status.parents ?? status.listeners ?? [])
    .flatMap(({ conditions = [] }) => conditions)
    .find(({ type, status: value }) => /^(Accepted|ResolvedRefs)$/.test(type) && value === 'False');
  return worstOf([
    noClass,
    ...parents,
    ...backends,
    refusal &&
      bad(
        `is refused by its controller (${refusal.reason})`,
        refusal.message ?? '',
        'Fix what the message describes. A backend in another namespace needs a ReferenceGrant. A Gateway in another namespace must allow the route in allowedRoutes.',
      ),
  ]);
}
