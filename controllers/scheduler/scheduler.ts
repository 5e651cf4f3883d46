import { isPodActive } from '../../api/pods/pod-phase.ts';
import { untilAborted } from '../../base/abort.ts';
import { semanticEqual } from '../../api/meta/deep-equal.ts';
import type { Namespace, Node, Pod } from '../../api/types/core-v1.ts';
import type { PodGroup } from '../../api/types/scheduling-v1beta1.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { systemRandom, type Random } from '../../base/random.ts';
import { createEventRecorder, type EventRecorder } from '../../client/events.ts';
import { InformerFactory } from '../../client/informer.ts';
import { startLeaderElection } from '../../client/leader-election.ts';
import {
  csiDrivers,
  csiNodes,
  csiStorageCapacities,
  deviceClasses,
  deviceTaintRules,
  namespaces,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  podDisruptionBudgets,
  podGroups,
  pods,
  resourceClaims,
  resourceSlices,
  storageClasses,
  volumeAttachments,
} from '../../client/resources.ts';
import { keyOf, type InformerHandlers, type KubeClient, type KubeObject } from '../../client/types.ts';
import type { SchedulerMetrics } from '../metrics/scheduler-metrics.ts';
import { ClusterCache } from './cache/cluster-cache.ts';
import { clusterListers, type ClusterListers } from './cache/cluster-listers.ts';
import type { ExtenderSettings } from './configuration/extender-settings.ts';
import { ClaimBinder } from './devices/claim-binder.ts';
import { Extender } from './extender.ts';
import { Nominations } from './nominations.ts';
import type { ClaimDecision } from './pod-volumes.ts';
import { Preemptor } from './preemptor.ts';
import { defaultProfile, profileNameOf, type Profile } from './profile.ts';
import type { ReservePlugin } from './reservations.ts';
import { SchedulingLoop } from './scheduling-loop.ts';
import { SchedulingQueue, type QueueOptions } from './scheduling-queue.ts';
import { VolumeBinder } from './binding/volume-binder.ts';
import { WaitingPods } from './binding/waiting-pods.ts';

export interface SchedulingOptions {
  readonly client: KubeClient;
  /** schedules pods with this spec.schedulerName; default `default-scheduler`. Ignored if `profiles` is set */
  readonly schedulerName?: string;
  /** schedules the pods whose spec.schedulerName names one of these profiles */
  readonly profiles?: readonly Profile[];
  readonly extenders?: readonly ExtenderSettings[];
  /** plugins from programs that embed this scheduler. They run between the choice of a node and the binding */
  readonly reservePlugins?: readonly ReservePlugin[];
  /** how long a pod waits after a failed scheduling attempt */
  readonly backoff?: Pick<QueueOptions, 'backoffMsFirst' | 'backoffMsMax'>;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly log?: Log;
  readonly metrics?: SchedulerMetrics;
}

export interface SchedulerOptions extends SchedulingOptions {
  /** unique among the replicas, also after restarts */
  readonly identity: string;
  /** with true (the default), only the holder of the Lease kube-system/kube-scheduler schedules pods */
  readonly leaderElect?: boolean;
  readonly leaseDurationMs?: number;
  readonly renewDeadlineMs?: number;
  readonly retryPeriodMs?: number;
  /** the Lease of the leader; default `kube-scheduler` in `kube-system` */
  readonly leaseNamespace?: string;
  readonly leaseName?: string;
}

export interface Scheduler {
  isLeader(): boolean;
  stop(): Promise<void>;
}

/** Starts a scheduler, which assigns nodes to pods while it is the leader. */
export function startScheduler(options: SchedulerOptions): Scheduler {
  if (options.leaderElect === false) {
    const abort = new AbortController();
    const working = runScheduler(options, abort.signal);
    return {
      isLeader: () => !abort.signal.aborted,
      async stop() {
        abort.abort(new Error('the scheduler was stopped'));
        await working;
      },
    };
  }
  const { client, identity, leaseDurationMs, renewDeadlineMs, retryPeriodMs, clock, random, log } = options;
  return startLeaderElection(
    {
      client,
      namespace: options.leaseNamespace ?? 'kube-system',
      name: options.leaseName ?? 'kube-scheduler',
      identity,
      leaseDurationMs,
      renewDeadlineMs,
      retryPeriodMs,
      clock,
      random,
      log,
    },
    (signal) => runScheduler(options, signal),
  );
}

const partsOf = ({ metadata, spec, status }: Node): string =>
  JSON.stringify([metadata?.labels, spec, status?.allocatable, status?.declaredFeatures]);

/** True if the node changed in a way that may make a pending pod fit. False for heartbeats. */
const nodeChanged = (before: Node, after: Node): boolean => partsOf(before) !== partsOf(after);

const nodeHandlers = (cache: ClusterCache, loop: SchedulingLoop): InformerHandlers<Node> => ({
  added(node) {
    cache.setNode(node);
    loop.changed('node-added');
  },
  updated(before, after) {
    cache.setNode(after);
    if (nodeChanged(before, after)) loop.changed('node-changed');
  },
  deleted(node) {
    cache.removeNode(node.metadata?.name ?? '');
    loop.nodeDeleted(node.metadata?.name ?? '');
  },
});

/** Tracks namespaces, because affinity terms can select them by labels. */
function namespaceHandlers(cache: ClusterCache, loop: SchedulingLoop): InformerHandlers<Namespace> {
  const changed = (): void => {
    cache.namespaceChanged();
    loop.changed('namespace-changed');
  };
  return {
    added: changed,
    updated(before, after) {
      if (!semanticEqual(before.metadata?.labels, after.metadata?.labels)) changed();
    },
    deleted: changed,
  };
}

interface PodFollower {
  readonly cache: ClusterCache;
  readonly waiting: WaitingPods;
  readonly nominations: Nominations;
  readonly loop: SchedulingLoop;
  readonly isOurs: (pod: Pod) => boolean;
}

/** Adds bound pods to the cache, and queues the unbound pods of our profiles. */
function podHandlers({ cache, waiting, nominations, loop, isOurs }: PodFollower): InformerHandlers<Pod> {
  const put = (pod: Pod): void => {
    const uid = pod.metadata?.uid ?? '';
    if (pod.spec?.nodeName) {
      nominations.delete(uid);
      const changes = cache.setPod(pod);
      waiting.remove(pod);
      for (const { change, pod: other } of changes) loop.changed(change, other);
    } else if (isOurs(pod) && isPodActive(pod)) {
      // If the pod is assumed and no longer waiting, we have just bound it, so this update without a node is stale.
      if (cache.isAssumed(uid) && !waiting.has(pod)) return;
      // keep the node that a previous scheduler nominated for this pod
      if (!waiting.has(pod) && pod.status?.nominatedNodeName) nominations.set(pod, pod.status.nominatedNodeName);
      waiting.set(pod);
      loop.wake();
    } else forget(pod);
  };
  const forget = (pod: Pod): void => {
    const uid = pod.metadata?.uid ?? '';
    loop.cancelWait(uid, 'the pod was deleted');
    nominations.delete(uid);
    const removed = cache.removePod(uid);
    waiting.remove(pod);
    if (removed) loop.changed('pod-removed', removed);
  };
  return {
    added: put,
    updated: (_, after) => put(after),
    deleted: forget,
  };
}

/** Watches the storage objects. A change may mean that a pod's claims are now bound, or that a pod now fits. */
function followStorage(factory: InformerFactory, volumeBinder: VolumeBinder, loop: SchedulingLoop): void {
  const changed = (): void => {
    volumeBinder.changed();
    loop.changed('storage-changed');
  };
  const refs = [persistentVolumeClaims, persistentVolumes, storageClasses, csiNodes];
  for (const ref of [...refs, csiDrivers, csiStorageCapacities, volumeAttachments])
    factory.informer<KubeObject>(ref).addHandlers({ added: changed, updated: changed, deleted: changed });
}

function followDevices(factory: InformerFactory, cache: ClusterCache, claims: ClaimBinder, loop: SchedulingLoop): void {
  const changed = (): void => {
    cache.devices.changed();
    claims.changed();
    loop.changed('devices-changed');
  };
  factory.informer(resourceClaims).addHandlers({
    added: (claim) => cache.devices.observe(claim),
    updated: (_, claim) => cache.devices.observe(claim),
    deleted: (claim) => cache.devices.forget(claim),
  });
  for (const ref of [resourceClaims, deviceClasses, resourceSlices, deviceTaintRules])
    factory.informer<KubeObject>(ref).addHandlers({ added: changed, updated: changed, deleted: changed });
}

/** Queues a pod group when enough of its pods exist, and removes a deleted group from the queue. */
function followGroups(factory: InformerFactory, queue: SchedulingQueue, waiting: WaitingPods, loop: SchedulingLoop) {
  const changed = (group: PodGroup): void => {
    waiting.follow(keyOf(group));
    loop.wake();
  };
  const gone = ({ metadata }: PodGroup): void => queue.remove(metadata?.uid ?? '');
  factory.informer<PodGroup>(podGroups).addHandlers({
    added: changed,
    updated: (_, after) => changed(after),
    deleted: gone,
  });
}

/**
 * Returns the listers. Some resources may not be served: older API servers lack some device resources, and
 * pod groups are served only if enabled.
 */
const listersOf = (factory: InformerFactory): ClusterListers =>
  clusterListers((ref) => {
    const mayBeUnknown = ref.group === resourceClaims.group || ref.resource === podGroups.resource;
    return factory.informer(ref, { mayBeUnknown }).lister;
  });

/** Creates an event recorder for each profile, because an event's source is the profile's scheduler name. */
function recordersFor(profiles: readonly Profile[], { client, clock, log }: SchedulingOptions) {
  const recorders = new Map(
    profiles.map(({ schedulerName }) => [
      schedulerName,
      createEventRecorder({ client, component: schedulerName, clock, log }),
    ]),
  );
  const recorderOf = (pod: Pod): EventRecorder => recorders.get(profileNameOf(pod)) ?? recorders.values().next().value!;
  return { recorderOf, stop: () => Promise.all([...recorders.values()].map((recorder) => recorder.stop())) };
}

/**
 * Schedules until `signal` ends the leadership term. Each call creates new caches and queues, so that no state of an
 * earlier term remains.
 */
export async function runScheduler(options: SchedulingOptions, signal: AbortSignal): Promise<void> {
  const { client, clock = systemClock, random = systemRandom, log = silentLog } = options;
  const profiles = options.profiles ?? [defaultProfile(options.schedulerName)];
  const byName = new Map(profiles.map((profile) => [profile.schedulerName, profile]));
  const profileOf = (pod: Pod): Profile | undefined => byName.get(profileNameOf(pod));
  const factory = new InformerFactory(client, { log, clock, random });
  const listers = { ...listersOf(factory), chosen: new Set<ClaimDecision>() };
  const cache = new ClusterCache(listers, clock);
  const queue = new SchedulingQueue(options.backoff);
  const waiting = new WaitingPods({ queue, cache, groups: listers.podGroups, clock });
  const volumes = new VolumeBinder(client, listers, clock, (pod) => profileOf(pod)?.volumesBoundMs);
  const extenders = (options.extenders ?? []).map((settings) => new Extender(settings));
  const recorders = recordersFor(profiles, { ...options, clock, log });
  const { recorderOf } = recorders;
  const claims = new ClaimBinder(client, cache.devices, clock, (pod) => profileOf(pod)?.devicesBoundMs, recorderOf);
  const nominations = new Nominations((): void => loop.changed('pod-removed'));
  const budgets = factory.informer(podDisruptionBudgets).lister;
  const requeue = ({ metadata }: Pod): boolean => loop.cancelWait(metadata?.uid ?? '', 'the pod was preempted');
  const preemptor = new Preemptor({ client, recorderOf, nominations, budgets, requeue, clock, log });
  const loop = new SchedulingLoop({
    client,
    cache,
    queue,
    waiting,
    profiles: byName,
    extenders,
    reservePlugins: [volumes, claims, ...(options.reservePlugins ?? [])],
    claims,
    nominations,
    preemptor,
    recorderOf,
    clock,
    random,
    log,
    metrics: options.metrics,
  });

  const isOurs = (pod: Pod): boolean => profileOf(pod) !== undefined;
  factory.informer(pods).addHandlers(podHandlers({ cache, waiting, nominations, loop, isOurs }));
  factory.informer(nodes).addHandlers(nodeHandlers(cache, loop));
  factory.informer(namespaces).addHandlers(namespaceHandlers(cache, loop));
  followGroups(factory, queue, waiting, loop);
  followStorage(factory, volumes, loop);
  followDevices(factory, cache, claims, loop);

  factory.start();
  try {
    await Promise.race([factory.synced(), untilAborted(signal)]);
    if (!signal.aborted) await loop.run(signal);
  } finally {
    for (const extender of extenders) extender.close();
    await factory.stop();
    await recorders.stop();
  }
}
