import type { LoadBalancerStatus, Node, NodeAddress, Service } from '../../api/types/core-v1.ts';
import type { Log } from '../../base/log.ts';

/**
 * Connects a cluster with a cloud, as the interface of kubernetes/cloud-provider does. Each feature is optional.
 * Failed calls are repeated with the same arguments, so each method must also work if an earlier call stopped halfway.
 */
export interface CloudProvider {
  /** the URL scheme of the nodes' `providerID`s: `example` for `example://zone-1/vm-7` */
  readonly name: string;
  readonly instances?: Instances;
  readonly loadBalancers?: LoadBalancers;
  readonly routes?: Routes;
  stop?(): Promise<void>;
}

/** The machines that nodes run on. */
export interface Instances {
  /** Resolves with false if the node's machine is gone. The cluster then deletes the Node, unless it is Ready. */
  exists(node: Node): Promise<boolean>;
  isShutDown(node: Node): Promise<boolean>;
  /** Resolves with undefined if the node belongs to another provider. */
  metadata(node: Node): Promise<InstanceMetadata | undefined>;
}

export interface InstanceMetadata {
  /** `example://zone-1/vm-7`; never changes */
  readonly providerId: string;
  /** These replace the kubelet's addresses of the same types. */
  readonly addresses: readonly NodeAddress[];
  /** the node's pod CIDRs, one per IP family; only used with `--cidr-allocator-type=CloudAllocator` */
  readonly podCidrs?: readonly string[];
  readonly instanceType?: string;
  readonly zone?: string;
  readonly region?: string;
  readonly labels?: Readonly<Record<string, string>>;
}

export interface LoadBalancers {
  /** Resolves with undefined if the Service has no load balancer. */
  get(service: Service): Promise<LoadBalancerStatus | undefined>;
  /**
   * Creates the load balancer, or changes it to match the Service. `nodes`: the targets for its traffic. The result
   * must have an address.
   */
  ensure(service: Service, nodes: readonly Node[]): Promise<LoadBalancerStatus>;
  /** Called when only the nodes have changed. */
  update(service: Service, nodes: readonly Node[]): Promise<void>;
  /** Succeeds even if the Service has no load balancer. */
  delete(service: Service): Promise<void>;
}

/** The cloud's network routes, which send the traffic for each node's pod CIDR to that node. */
export interface Routes {
  list(): Promise<readonly Route[]>;
  create(route: Route): Promise<void>;
  delete(route: Route): Promise<void>;
}

export interface Route {
  /** name of the Node that has the pods */
  readonly node: string;
  /** the IP range of that node's pods */
  readonly cidr: string;
}

export interface ProviderContext {
  readonly clusterName: string;
  readonly log: Log;
  /** all Services of the cluster, as they are known now */
  readonly services: () => readonly Service[];
  /** Creates a Warning event for the Service, which `kubectl describe` shows. */
  readonly warn: (service: Service, reason: string, message: string) => void;
}

/** Creates a provider. The default export of a provider's module is such a function, or a CloudProvider. */
export type ProviderFactory = (context: ProviderContext) => CloudProvider | Promise<CloudProvider>;
