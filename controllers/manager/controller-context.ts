import type { EventRecorder } from '../../client/events.ts';
import type { InformerFactory } from '../../client/informer.ts';
import { type KubeClient, type KubeObject, type Lister } from '../../client/types.ts';
import type { WorkQueueMetrics } from '../../client/work-queue.ts';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { Random } from '../../base/random.ts';

import { autoscalerDefaults, type AutoscalerSettings } from './horizontal-pod-autoscaling/settings.ts';

/** The address ranges from which each new node gets its pod CIDRs, one per IP family. */
export interface NodeRanges {
  readonly clusterCidrs: readonly string[];
  /** the prefix length of a node's range, for each of `clusterCidrs` */
  readonly maskSizes: readonly number[];
  /** the Service CIDRs, which are never allocated to a node */
  readonly serviceCidrs: readonly string[];
}

/** Settings of the controllers. The defaults are kube-controller-manager's. */
export interface ControllerSettings {
  /** the PEM of the CA that pods trust, published as kube-root-ca.crt */
  readonly rootCa?: string;
  /** a node without a heartbeat for this long becomes Unknown; default 40 s */
  readonly nodeMonitorGraceMs: number;
  readonly nodeMonitorPeriodMs: number;
  /** the eviction rate limit of each zone, in nodes per second */
  readonly nodeEvictionRate: number;
  /** the delay between the deletion of a Node and the deletion of its pods */
  readonly podGcQuarantineMs: number;
  readonly podGcPeriodMs: number;
  /** the maximum number of finished pods to keep; the oldest are deleted first */
  readonly terminatedPodsMax: number;
  /** how often discovery runs to find new resource types */
  readonly discoveryPeriodMs: number;
  /** the interval at which quota usage is recalculated */
  readonly quotaSyncPeriodMs: number;
  /** the PEM of the CA that signs CertificateSigningRequests; without it, none are signed */
  readonly clusterSigning?: { readonly cert: string; readonly key: string };
  /** the maximum lifetime of the certificates that `clusterSigning` signs */
  readonly clusterSigningSeconds: number;
  readonly csrCleanerPeriodMs: number;
  /**
   * auto-generated service account tokens that are unused for this long become invalid, and are deleted after a second
   * period of this length
   */
  readonly legacyTokenCleanUpMs: number;
  /** the ranges from which new nodes get pod CIDRs; if absent, no pod CIDRs are allocated */
  readonly nodeRanges?: NodeRanges;
  readonly autoscaling: AutoscalerSettings;
  /** the PEM of the key that signs service account tokens in Secrets; without it, no such tokens are issued */
  readonly serviceAccountKey?: string;
}

export const defaultSettings: ControllerSettings = {
  nodeMonitorGraceMs: 40_000,
  nodeMonitorPeriodMs: 5_000,
  nodeEvictionRate: 0.1,
  podGcQuarantineMs: 40_000,
  podGcPeriodMs: 20_000,
  terminatedPodsMax: 12_500,
  discoveryPeriodMs: 30_000,
  quotaSyncPeriodMs: 300_000,
  clusterSigningSeconds: 365 * 24 * 3_600,
  csrCleanerPeriodMs: 3_600_000,
  legacyTokenCleanUpMs: 365 * 24 * 3_600_000,
  autoscaling: autoscalerDefaults,
};

/** The dependencies that every controller gets. A context lasts for one term of leadership. */
export interface ControllerContext {
  readonly client: KubeClient;
  readonly informers: InformerFactory;
  readonly settings: ControllerSettings;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly queueMetrics?: WorkQueueMetrics;
  readonly recorder: (component: string) => EventRecorder;
}

/** `start` is called once the controller's caches are synced. Before that, the controller only queues changes. */
export interface Controller {
  start(): void;
  stop(): Promise<void>;
}

export type ControllerFactory = (context: ControllerContext) => Controller;

/** `a/b` → `{namespace: 'a', name: 'b'}` */
export function splitKey(key: string): { namespace: string; name: string } {
  const slash = key.indexOf('/');
  return slash === -1 ? { namespace: '', name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) };
}

export function getByKey<T extends KubeObject>(lister: Lister<T>, key: string): T | undefined {
  const { namespace, name } = splitKey(key);
  return lister.get(name, namespace);
}
