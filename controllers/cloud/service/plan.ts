import { goBoolean } from '../../../base/text/go-flag-values.ts';
import { isReady } from '../../../api/meta/conditions.ts';
import { hasTaint } from '../../../api/pods/tolerations.ts';
import type { Node, Service } from '../../../api/types/core-v1.ts';

export const balancerFinalizer = 'service.kubernetes.io/load-balancer-cleanup';
const excludedLabel = 'node.kubernetes.io/exclude-from-external-load-balancers';
const leavingTaint = 'ToBeDeletedByClusterAutoscaler';

/** False for a Service with a `loadBalancerClass`, because another load balancer controller handles it. */
export const wantsBalancer = ({ spec, metadata }: Service): boolean =>
  spec?.type === 'LoadBalancer' && spec.loadBalancerClass === undefined && !metadata?.deletionTimestamp;

export const hasFinalizer = ({ metadata }: Service): boolean =>
  metadata?.finalizers?.includes(balancerFinalizer) === true;

/** The finalizer alone is no reason for a cleanup, because the controller of a `loadBalancerClass` may use it too. */
export const needsCleanup = (service: Service): boolean =>
  hasFinalizer(service) && (service.spec?.type !== 'LoadBalancer' || service.metadata?.deletionTimestamp !== undefined);

/** Returns a string that changes whenever a change of the Service may affect its load balancer. */
export const balancerInput = ({ spec, metadata }: Service): string =>
  JSON.stringify([spec, metadata?.annotations, metadata?.deletionTimestamp, metadata?.uid]);

/**
 * Nodes that may get a Service's traffic.
 * With `externalTrafficPolicy: Local`, this includes nodes that are not ready, because the load balancer checks each
 * node's health itself.
 */
export const nodesFor = ({ spec }: Service, nodes: readonly Node[]): Node[] =>
  nodes.filter(
    (node) =>
      !node.metadata?.deletionTimestamp &&
      goBoolean(node.metadata?.labels?.[excludedLabel] ?? 'false') === false &&
      !hasTaint(node, leavingTaint) &&
      (spec?.externalTrafficPolicy === 'Local' || isReady(node)),
  );

/** Returns a value that changes whenever a change of the node may affect a load balancer. */
export const nodeInput = (node: Node): string[] =>
  ['Cluster', 'Local'].map((policy) => nodeSetText(nodesFor({ spec: { externalTrafficPolicy: policy } }, [node])));

/** Returns the nodes' names and provider IDs as one string. If it changes, load balancers need an update. */
export const nodeSetText = (nodes: readonly Node[]): string =>
  nodes
    .map(({ metadata, spec }) => `${metadata?.name} ${spec?.providerID ?? ''}`)
    .toSorted()
    .join();
