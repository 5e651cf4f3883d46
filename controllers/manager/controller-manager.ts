import { untilAborted } from '../../base/abort.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { systemRandom, type Random } from '../../base/random.ts';
import { messageOf } from '../../client/api-errors.ts';
import { createEventRecorder, type EventRecorder } from '../../client/events.ts';
import { InformerFactory } from '../../client/informer.ts';
import { startLeaderElection } from '../../client/leader-election.ts';
import type { KubeClient } from '../../client/types.ts';
import type { WorkQueueMetrics } from '../../client/work-queue.ts';
import { defaultSettings } from './controller-context.ts';
import { chosenControllers } from './controller-names.ts';
import type { Controller, ControllerContext, ControllerFactory, ControllerSettings } from './controller-context.ts';
import { bootstrapSignerController } from './bootstrap-signer/controller.ts';
import { clusterRoleAggregationController } from './clusterrole-aggregation/controller.ts';
import { csrApprovingController } from './csr-approving/controller.ts';
import { csrCleanerController } from './csr-cleaner/controller.ts';
import { csrSigningController } from './csr-signing/controller.ts';
import { cronJobController } from './cronjob/controller.ts';
import { daemonSetController } from './daemonset/controller.ts';
import { deploymentController } from './deployment/controller.ts';
import { disruptionController } from './disruption-budget/controller.ts';
import { endpointsController } from './endpoints/controller.ts';
import { endpointSliceController } from './endpointslice/controller.ts';
import { endpointSliceMirroringController } from './endpointslice-mirroring/controller.ts';
import { garbageCollectorController } from './garbage-collector/controller.ts';
import { horizontalPodAutoscalingController } from './horizontal-pod-autoscaling/controller.ts';
import { jobController } from './job/controller.ts';
import { localVolumeController } from './local-volume/controller.ts';
import { namespaceController } from './namespace/controller.ts';
import { nodeIpamController } from './node-ipam/controller.ts';
import { nodeLifecycleController } from './node-lifecycle/controller.ts';
import { attachDetachController } from './attach-detach/controller.ts';
import { ephemeralVolumeController } from './ephemeral-volume/controller.ts';
import { persistentVolumeController } from './persistent-volume/controller.ts';
import { podCertificateCleanerController } from './pod-certificate-cleaner/controller.ts';
import { podGroupProtectionController } from './pod-group-protection/controller.ts';
import { podGcController } from './pod-gc/controller.ts';
import { replicaSetController, replicationControllerController } from './replicaset/controller.ts';
import { resourceQuotaController } from './resourcequota/controller.ts';
import { rootCaController } from './root-ca/controller.ts';
import { serviceAccountController } from './serviceaccount/controller.ts';
import { serviceAccountTokenController } from './serviceaccount-token/controller.ts';
import {
  claimProtectionController,
  classProtectionController,
  volumeProtectionController,
} from './storage-protection/controller.ts';
import { statefulSetController } from './statefulset/controller.ts';
import { storageVersionCleanerController } from './storage-version-cleaner/controller.ts';
import { storageVersionMigratorController } from './storage-version-migration/controller.ts';
import { taintEvictionController } from './taint-eviction/controller.ts';
import { tokenCleanerController } from './token-cleaner/controller.ts';
import { trustBundleController } from './trust-bundle/controller.ts';
import { deviceTaintEvictionController } from './device-taint-eviction/controller.ts';
import { legacyTokenCleanerController } from './legacy-token-cleaner/controller.ts';
import { policyStatusController } from './policy-status/controller.ts';
import { poolStatusController } from './pool-status/controller.ts';
import { resourceClaimController } from './resource-claim/controller.ts';
import { seLinuxWarningController } from './selinux-warning/controller.ts';
import { serviceCidrController } from './service-cidr/controller.ts';
import { ttlController } from './ttl/controller.ts';
import { volumeExpanderController } from './volume-expander/controller.ts';
import { ttlAfterFinishedController } from './ttl-after-finished/controller.ts';

export type ControllerFactories = Readonly<Record<string, ControllerFactory>>;

/** The controllers by their names in kube-controller-manager's `--controllers`. */
export const controllerFactories: ControllerFactories = {
  'deployment-controller': deploymentController,
  'replicaset-controller': replicaSetController,
  'replicationcontroller-controller': replicationControllerController,
  'statefulset-controller': statefulSetController,
  'daemonset-controller': daemonSetController,
  'disruption-controller': disruptionController,
  'job-controller': jobController,
  'cronjob-controller': cronJobController,
  'horizontal-pod-autoscaler-controller': horizontalPodAutoscalingController,
  'ttl-after-finished-controller': ttlAfterFinishedController,
  'endpoints-controller': endpointsController,
  'endpointslice-controller': endpointSliceController,
  'endpointslice-mirroring-controller': endpointSliceMirroringController,
  'namespace-controller': namespaceController,
  'garbage-collector-controller': garbageCollectorController,
  'node-ipam-controller': nodeIpamController,
  'node-lifecycle-controller': nodeLifecycleController,
  'taint-eviction-controller': taintEvictionController,
  'resourcequota-controller': resourceQuotaController,
  'serviceaccount-controller': serviceAccountController,
  'serviceaccount-token-controller': serviceAccountTokenController,
  'clusterrole-aggregation-controller': clusterRoleAggregationController,
  'certificatesigningrequest-signing-controller': csrSigningController,
  'certificatesigningrequest-approving-controller': csrApprovingController,
  'certificatesigningrequest-cleaner-controller': csrCleanerController,
  'bootstrap-signer-controller': bootstrapSignerController,
  'token-cleaner-controller': tokenCleanerController,
  'podcertificaterequest-cleaner-controller': podCertificateCleanerController,
  'root-ca-certificate-publisher-controller': rootCaController,
  'kube-apiserver-serving-clustertrustbundle-publisher-controller': trustBundleController,
  'storage-version-migrator-controller': storageVersionMigratorController,
  'storageversion-garbage-collector-controller': storageVersionCleanerController,
  'pod-garbage-collector-controller': podGcController,
  'persistentvolume-binder-controller': persistentVolumeController,
  'persistentvolume-attach-detach-controller': attachDetachController,
  'ephemeral-volume-controller': ephemeralVolumeController,
  'local-volume-provisioner-controller': localVolumeController,
  'persistentvolumeclaim-protection-controller': claimProtectionController,
  'persistentvolume-protection-controller': volumeProtectionController,
  'volumeattributesclass-protection-controller': classProtectionController,
  'podgroup-protection-controller': podGroupProtectionController,
  'persistentvolume-expander-controller': volumeExpanderController,
  'selinux-warning-controller': seLinuxWarningController,
  'resourceclaim-controller': resourceClaimController,
  'device-taint-eviction-controller': deviceTaintEvictionController,
  'resourcepoolstatusrequest-controller': poolStatusController,
  'service-cidr-controller': serviceCidrController,
  'ttl-controller': ttlController,
  'legacy-serviceaccount-token-cleaner-controller': legacyTokenCleanerController,
  'validatingadmissionpolicy-status-controller': policyStatusController,
};

export const controllerNames: readonly string[] = Object.keys(controllerFactories);

export interface ControllersOptions {
  readonly client: KubeClient;
  /** the chosen controllers, as in `--controllers`: `*` means all, `-name` excludes one; default all */
  readonly controllers?: readonly string[];
  /** the known controllers by name; default: those of kube-controller-manager */
  readonly factories?: ControllerFactories;
  readonly settings?: Partial<ControllerSettings>;
  readonly queueMetrics?: WorkQueueMetrics;
  readonly log: Log;
  readonly clock?: Clock;
  readonly random?: Random;
}

export interface ControllerManagerOptions extends ControllersOptions {
  /** unique among all managers, even across restarts */
  readonly identity: string;
  /** false skips the leader election, for when only one manager runs; default true */
  readonly leaderElect?: boolean;
  /** the name of the Lease in kube-system; default kube-controller-manager */
  readonly lease?: string;
  readonly leaseDurationMs?: number;
  readonly renewDeadlineMs?: number;
  readonly retryPeriodMs?: number;
  onNewLeader?(identity: string): void;
}

export interface ControllerManager {
  isLeader(): boolean;
  /** Stops the controllers and releases the Lease; resolves when everything has stopped. The client stays open. */
  stop(): Promise<void>;
}

const namesOf = ({ controllers = ['*'], factories }: ControllersOptions): string[] =>
  chosenControllers(controllers, factories === undefined ? controllerNames : Object.keys(factories));

/** Competes for the Lease kube-system/kube-controller-manager, and runs the controllers while it is the leader. */
export function startControllerManager(options: ControllerManagerOptions): ControllerManager {
  void namesOf(options); // check the names now, because this throws for an unknown one
  if (options.leaderElect === false) {
    const abort = new AbortController();
    const running = runControllers(options, abort.signal).catch((error: unknown) => {
      options.log.error({ error: messageOf(error) }, 'the controllers stopped because of an error');
    });
    return {
      isLeader: () => !abort.signal.aborted,
      stop: async () => {
        abort.abort(new Error('stopped'));
        await running;
      },
    };
  }
  const { client, identity, leaseDurationMs, renewDeadlineMs, retryPeriodMs, clock, random, log } = options;
  const election = { client, identity, leaseDurationMs, renewDeadlineMs, retryPeriodMs, clock, random, log };
  const lease = { namespace: 'kube-system', name: options.lease ?? 'kube-controller-manager' };
  return startLeaderElection(
    { ...election, ...lease, onNewLeader: (leader) => options.onNewLeader?.(leader) },
    (signal) => runControllers(options, signal),
  );
}

/**
 * Runs the controllers for one term as leader, until `signal` aborts. Each call creates new informers and controllers,
 * so that no state of an earlier term remains.
 */
export async function runControllers(options: ControllersOptions, signal: AbortSignal): Promise<void> {
  const names = namesOf(options);
  const { factories = controllerFactories, log, clock = systemClock, random = systemRandom, queueMetrics } = options;
  // Cancel requests when the term ends, since another process may already lead.
  const newClient = (): KubeClient => options.client.scoped?.(signal) ?? options.client;
  const informers = new InformerFactory(newClient(), { log, clock, random });
  const recorders: EventRecorder[] = [];
  const context = (name: string): ControllerContext => ({
    // each controller has its own client, so that its `pinSeenVersion` cannot block the others' writes after a restore
    client: newClient(),
    informers,
    settings: { ...defaultSettings, ...options.settings },
    clock,
    random,
    log: log.child({ controller: name }),
    queueMetrics,
    recorder: (component) => {
      const recorder = createEventRecorder({ client: options.client, component, clock, log });
      recorders.push(recorder);
      return recorder;
    },
  });
  const controllers: Controller[] = [];
  const ended = untilAborted(signal);
  try {
    const starts = names.map((name) => {
      const [controller, used] = informers.usedBy(() => factories[name]?.(context(name)) as Controller);
      controllers.push(controller);
      // wait only for its own informers, so that one unreadable Secret does not stop all controllers
      return async (): Promise<void> => {
        await Promise.all(used.map((informer) => informer.synced()));
        if (!signal.aborted) controller.start();
      };
    });
    informers.start();
    await Promise.race([Promise.all(starts.map((start) => start())), ended]);
    if (!signal.aborted) log.info({ controllers: names.length }, 'controllers started');
    await ended;
  } finally {
    await Promise.all(controllers.map((controller) => controller.stop()));
    await informers.stop();
    await Promise.all(recorders.map((recorder) => recorder.stop()));
    log.info({}, 'controllers stopped');
  }
}
