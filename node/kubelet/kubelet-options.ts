import type { ClientMetrics } from '../../client/client-metrics.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { KubeClient } from '../../client/types.ts';
import type { ImageStoreOptions } from '../images/image-store.ts';
import type { KubeletSettings } from './configuration/fields.ts';
import type { RuntimeEndpoint } from './runtime/runtime-connection.ts';
import type { KubeletServerSettings } from './server/kubelet-request.ts';

export interface KubeletOptions {
  readonly client: KubeClient;
  /** counts the requests of `client` */
  readonly requests?: ClientMetrics;
  readonly nodeName: string;
  /** the node's address, or an IPv4 and an IPv6 address, separated by a comma */
  readonly nodeIp: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** true if a new node accepts no pods until a cloud controller manager has initialized it */
  readonly waitsForCloud?: boolean;
  readonly runtimeEndpoint: RuntimeEndpoint;
  /**
   * for the `oci` runtime. With `own` (default), pods have a network that is separate from the node's. With `current`,
   * they connect to a bridge in the node's network
   */
  readonly podNetwork?: 'own' | 'current';
  /**
   * For `oci`: simulates pods whose images are missing while the machine is offline, meaning that no registry has
   * answered a pull since this Unix time in ms. If this option is absent, pods wait for their images, as in Kubernetes.
   */
  readonly simulatesOfflineSinceMs?: number;
  /** for `oci`: this node's options for the shared image store */
  readonly images?: Pick<ImageStoreOptions, 'holder' | 'pullsThrough'>;
  /** a message for users that says why this node simulates containers */
  readonly simulationNote?: string;
  /** for `oci`: the grace period for stopping containers when the kubelet stops. If absent, they keep running */
  readonly podsEndWithinMs?: number;
  /** the folder for pods' volumes and logs, and the embedded runtime's state */
  readonly dataDir: string;
  /**
   * the node's log folder, `/var/log`. Set it only if the pod logs are visible in `/var/log/pods`. The kubelet then
   * creates links to them in `/var/log/containers`
   */
  readonly nodeLogs?: string;
  /**
   * the folder for persistent volumes that all nodes of this machine share. If absent, the volumes are in `dataDir`,
   * and only this node can use them
   */
  readonly sharedVolumesFolder?: string;
  /**
   * the name of the group of nodes that share `sharedVolumesFolder`. Set only if the cluster has several such groups,
   * each with its own folder
   */
  readonly sharedVolumesGroup?: string | undefined;
  /** the IP range of this node's pods; by default the node's spec.podCIDR */
  readonly podCidr?: string;
  /** overrides the machine's capacity, by resource name */
  readonly capacity?: Readonly<Record<string, string>>;
  /** changes a pod from the API before this node runs it */
  readonly adaptPod?: (pod: Pod) => Pod;
  /** the settings of the kubelet's HTTPS server; absent if it has none */
  readonly server?: KubeletServerSettings;
  /** resolves once Services stop routing new connections to this deleted pod. If absent, the kubelet does not wait */
  readonly untilUnused?: (pod: Pod) => Promise<void>;
  readonly clusterDns?: readonly string[];
  readonly clusterDomain?: string;
  /** unsafe kernel settings that pods may change: names, or prefixes followed by `*` */
  readonly allowedUnsafeSysctls?: readonly string[];
  /**
   * how often to check the node's status (default 10 s). The status is written after changes, and every five minutes
   */
  readonly statusUpdateMs?: number;
  /** how often to renew the node's Lease; default 10 s */
  readonly leaseMs?: number;
  /** how often to list the runtime's containers; default 1 s, or 10 s for runtimes in this process */
  readonly relistMs?: number;
  /** how often to refresh the files of ConfigMaps, Secrets and tokens; default 1 min */
  readonly volumeRefreshMs?: number;
  /** the settings of the KubeletConfiguration; if absent, Kubernetes' defaults apply */
  readonly settings?: KubeletSettings;
  readonly clock?: Clock;
  readonly log?: Log;
}

export interface Kubelet {
  /** resolves when the node is registered */
  readonly registered: Promise<void>;
  /** the runtime's name and version, such as `containerd://1.6.20` */
  readonly runtimeVersion: string;
  /** the runtime's socket, for example for crictl */
  readonly runtimeEndpoint: string;
  /** the port of its HTTPS server, or 0 */
  readonly port: number;
  /**
   * Stops the kubelet. Pods of a separate runtime keep running. The embedded runtime pauses its pods until the next
   * start.
   */
  stop(): Promise<void>;
}
