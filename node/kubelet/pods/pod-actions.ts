import { releasePins } from '../volumes/sub-path-pins.ts';
import { allContainers } from '../../../api/pods/containers.ts';
import { linkedAbort } from '../../../base/abort.ts';
import { containerFieldPath } from '../../../api/pods/pod-references.ts';
import type { Container, EphemeralContainer, Pod } from '../../../api/types/core-v1.ts';
import { elapsedMs, sleep, type Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { pods } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import { GrpcError } from '../../../wire/grpc/server.ts';
import type { CriClient } from '../../cri/client.ts';
import type { PodSandboxConfig, UserNamespace } from '../../cri/types.ts';
import { simulatedBecauseAnnotation } from '../../simulator/simulated-process.ts';
import { atMost } from '../at-most.ts';
import type { PodCgroups } from '../cgroups/pod-cgroups.ts';
import type { CsiVolumes } from '../volumes/csi/csi-volumes.ts';
import { containerConfigOf } from '../containers/container-config.ts';
import { startContainer, type EventSink, type StarterOptions } from '../containers/container-starter.ts';
import { ContainerStopper } from '../containers/container-stopper.ts';
import { dnsConfigOf, hostResolver, type ClusterDns } from '../containers/dns-config.ts';
import { earlierContainers } from '../containers/earlier-containers.ts';
import { StartError } from '../images/image-puller.ts';
import { runHook } from '../containers/lifecycle-hooks.ts';
import { tryEach } from '../../../base/try-each.ts';
import { mountedVolumes } from '../plan/mounted-volumes.ts';
import { newestOf, type ObservedPod } from '../plan/observed-pod.ts';
import type { Action, StopAction } from '../plan/actions.ts';
import { podIpsOf, reportedIps } from '../status/pod-ips.ts';
import { forgetContainer, type PodRecord } from '../plan/pod-record.ts';
import { allocatedPod, noteResources, resizeFailed } from '../plan/resize.ts';
import { nextBackoff, nextRetry } from '../plan/restart-backoff.ts';
import { handlerFeatures } from '../runtime/runtime-features.ts';
import type { RuntimeConnection } from '../runtime/runtime-connection.ts';
import { sandboxConfigOf } from '../containers/sandbox-config.ts';
import { resourcesOf } from '../containers/security-context.ts';
import { startFailed } from '../containers/start-failure.ts';
import type { UserNamespaces } from '../containers/user-namespaces.ts';
import { expandLocalVolumes, type ExpansionOptions } from '../volumes/expansion.ts';
import { mountVolumes, refreshVolumes } from '../volumes/volumes.ts';

export interface PodActionsOptions extends StarterOptions, ExpansionOptions {
  readonly cri: CriClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly dns: ClusterDns;
  readonly userNamespaces: UserNamespaces;
  /** undefined if the runtime creates the pods' cgroups by itself */
  readonly cgroups: PodCgroups | undefined;
  /** undefined if this node has no CSI drivers */
  readonly csi: CsiVolumes | undefined;
  readonly pods: () => readonly Pod[];
  readonly hostIps: readonly string[];
  /** the longest delay between restarts of a crashing container */
  readonly restartDelayMsMax: number;
  /** Returns true if the pod is meant to be simulated, because the node simulates all pods or the pod asks for it. */
  readonly simulates: (pod: Pod) => boolean;
  readonly resume: RuntimeConnection['resume'];
  /** called when background work has changed the pod */
  readonly changed: (uid: string) => void;
}

type Resize = Extract<Action, { type: 'resize-container' }>;
type Start = Extract<Action, { type: 'start-container' }>;

const sandboxRetryMsFirst = 1000;
const mountRetryMsFirst = 500;
const mountRetryMsMax = 10_000;
/** The longest time that a container's restart waits for the pod's ConfigMap and Secret volumes to be refreshed. */
const refreshMsMax = 3000;
/** The delay before the next try after background work has failed. */
const failurePauseMs = 2000;

function targetIdOf(
  { targetContainerName }: EphemeralContainer,
  observed: ObservedPod,
  sandboxId: string,
): string | undefined {
  if (!targetContainerName) return undefined;
  const target = newestOf(observed, targetContainerName, sandboxId);
  if (target) return target.id;
  throw new StartError('CreateContainerConfigError', `unable to find target container "${targetContainerName}"`);
}

/** Performs the actions that the kubelet has planned for a pod, by calling the container runtime. */
export class PodActions {
  readonly #options: PodActionsOptions;
  readonly #stopper: ContainerStopper;
  readonly #closing = new AbortController();

  constructor(options: PodActionsOptions) {
    this.#options = options;
    this.#stopper = new ContainerStopper(options, this.#closing.signal);
  }

  /** Aborts the background work without waiting. A container that already got SIGTERM keeps its grace period. */
  close(): void {
    this.#closing.abort(new Error('the kubelet was stopped'));
  }

  async perform(record: PodRecord, observed: ObservedPod, action: Exclude<Action, StopAction>): Promise<void> {
    const { cri, clock } = this.#options;
    if (action.type === 'mount-volumes') await this.#mountVolumes(record);
    else if (action.type === 'start-anew') await this.#startAnew(record, observed);
    else if (action.type === 'create-sandbox') await this.#createSandbox(record, observed, action.attempt);
    else if (action.type === 'start-container') await this.#start(record, observed, action);
    else if (action.type === 'resize-container')
      await this.#resize(record, action).catch((error: unknown) => resizeFailed(record, error, elapsedMs(clock)));
    else if (action.type === 'remove-container') await this.#remove(record, observed, action.id);
    else if (action.type === 'stop-sandbox') {
      await cri.call('StopPodSandbox', { podSandboxId: action.id });
      record.stoppedSandboxes.add(action.id);
    } else await cri.call('RemovePodSandbox', { podSandboxId: action.id });
  }

  /**
   * Resumes a simulated pod that was restored from a snapshot. Its status lists containers that the runtime lacks, so
   * this method recreates them in the runtime. Returns false if there is nothing to resume.
   */
  async resume(record: PodRecord, pod: Pod): Promise<boolean> {
    const { resume, simulates, features, machineMemory } = this.#options;
    const earlier = resume && simulates(pod) ? earlierContainers(pod) : [];
    if (resume === undefined || earlier.length === 0) return false;
    const handler = handlerFeatures(features());
    const common = { pod, environment: new Map(), hostPaths: [], extraMounts: [], machineMemory, round: 0, handler };
    const containers = earlier.map(({ container, attempt, id, startedAtMs, end }) => {
      record.resources.set(id, container.resources ?? {});
      const config = containerConfigOf({ ...common, container, attempt, imageRef: container.image ?? '' });
      return { id, config, startedAtMs, end };
    });
    resume({
      config: await this.#sandboxConfig(pod, 0, '', undefined),
      runtimeHandler: '',
      ips: pod.spec?.hostNetwork ? [] : reportedIps(pod),
      containers,
    });
    return true;
  }

  /**
   * Refreshes the pod's volumes. If a volume's source cannot be read, its old files stay until the next try.
   * After `refreshMsMax` it resolves and the refresh continues in the background, because a CSI driver may hang.
   */
  async refreshVolumes(record: PodRecord, pod: Pod): Promise<void> {
    const { files, sources, node, clock, log, csi, userNamespaces } = this.#options;
    if (this.#closing.signal.aborted) return;
    const podDir = files.podDir(record.uid);
    const warn = (message: string): void => this.#eventsOf(pod)('Warning', 'FailedVolumeRefresh', message);
    const context = {
      pod,
      podDir,
      standIns: files.standIns,
      sources,
      node: node(),
      podIps: reportedIps(pod),
      csi,
      warn,
    };
    record.isEdited = false;
    const steps = [
      () => refreshVolumes(context),
      () => userNamespaces.giveFiles(pod),
      () => expandLocalVolumes(this.#options, pod, podDir),
      () => csi?.refresh(pod, podDir),
    ];
    const refresh = tryEach(steps, async (step) => step())
      .catch((error: unknown) => log.debug({ pod: keyOf(pod), error: messageOf(error) }, 'could not update a volume'))
      .finally(() => record.refreshes.delete(refresh));
    record.refreshes.add(refresh);
    await atMost(refreshMsMax, refresh, clock);
  }

  /** Unmounts the volumes of a pod that has ended. Rejects if a CSI driver cannot unmount one yet. */
  async releaseVolumes(uid: string): Promise<void> {
    const podDir = this.#options.files.podDir(uid);
    await releasePins(podDir);
    await this.#options.csi?.unpublishAll(podDir);
  }

  /** Removes the cgroup of an ended pod. */
  async removeCgroup(uid: string): Promise<void> {
    await this.#options.cgroups?.remove(uid);
  }

  #eventsOf(pod: Pod, container?: string): EventSink {
    const fieldPath = containerFieldPath(pod, container);
    return (type, reason, message) => this.#options.recorder.event(pods, pod, type, reason, message, fieldPath);
  }

  async #sandboxConfig(
    pod: Pod,
    attempt: number,
    runtimeHandler: string,
    simulatedBecause: string | undefined,
    event: EventSink = () => {},
  ): Promise<PodSandboxConfig> {
    const { files, dns, cgroups, simulates } = this.#options;
    const isSimulated = simulatedBecause !== undefined || simulates(pod);
    const { config, cut } = dnsConfigOf(pod, dns, await hostResolver());
    for (const message of cut) event('Warning', 'DNSConfigForming', message);
    return sandboxConfigOf({
      pod,
      attempt,
      logDirectory: files.logDir(pod),
      dnsConfig: config,
      clusterDomain: dns.domain,
      userNamespace: isSimulated ? undefined : await this.#userNamespaceOf(pod, runtimeHandler),
      simulatedBecause,
      cgroupParent: isSimulated ? '' : await cgroups?.prepare(pod),
    });
  }

  /** Returns the pod's own user namespace if it has `hostUsers: false`. Throws if none is available. */
  async #userNamespaceOf(pod: Pod, handler: string): Promise<UserNamespace | undefined> {
    if (pod.spec?.hostUsers !== false) return undefined;
    const { features, userNamespaces } = this.#options;
    if (handlerFeatures(features(), handler).userNamespaces) return userNamespaces.of(pod.metadata?.uid ?? '');
    const who = handler === '' ? 'runtime' : `RuntimeClass handler "${handler}"`;
    const missing = await userNamespaces.missing();
    const advice = missing === '' ? '' : `. This user has too few subordinate ids: ${missing}`;
    throw new Error(`can't set \`spec.hostUsers: false\`, ${who} does not support user namespaces${advice}`);
  }

  async #mountVolumes(record: PodRecord): Promise<void> {
    const { files, sources, node, simulates, clock, csi, localVolumes, pods } = this.#options;
    const { pod } = record;
    if (pod === undefined) return;
    const event = this.#eventsOf(pod);
    const warn = (message: string, reason = 'FailedMount'): void => event('Warning', reason, message);
    const podDir = files.podDir(record.uid);
    const isSimulated = simulates(pod);
    const context = { pod, podDir, sources, node: node(), podIps: [], isSimulated, csi, localVolumes, warn };
    const more = { standIns: files.standIns, groups: record.volumeGroups, nodePods: { pods, files } };
    record.volumes = await mountVolumes({ ...context, ...more });
    if (mountedVolumes(pod).every(({ name }) => record.volumes.has(name))) record.mountFailure = undefined;
    else {
      const delayMs = Math.min(mountRetryMsMax, (record.mountFailure?.delayMs ?? mountRetryMsFirst / 2) * 2);
      record.mountFailure = { retryAtMs: elapsedMs(clock) + delayMs, delayMs };
    }
  }

  /** Removes a simulated pod's sandboxes once its images have arrived. The next plan starts real containers. */
  async #startAnew(record: PodRecord, observed: ObservedPod): Promise<void> {
    const { cri, files } = this.#options;
    const { pod, waiting, restarts, pulls, stopping } = record;
    for (const { id } of observed.sandboxes) await cri.call('RemovePodSandbox', { podSandboxId: id });
    for (const known of [waiting, restarts, pulls, stopping]) known.clear();
    record.startsAnew = false;
    if (pod === undefined) return;
    await files.removeLogs(pod);
    this.#eventsOf(pod)('Normal', 'SimulationEnded', 'The pod was simulated, and starts again with real containers');
  }

  /** If a pod must be simulated because its images are missing, records an event and returns the reason. */
  async #simulatedBecause(pod: Pod, event: EventSink): Promise<string | undefined> {
    const { missingImages, simulates } = this.#options;
    const reason = simulates(pod) ? undefined : await missingImages?.reasonFor(pod);
    if (reason !== undefined) {
      const end = 'It gets real containers once its images can be pulled or are loaded with `kuorum image load`';
      event('Warning', 'Simulated', `The pod is simulated: ${reason}. ${end}`);
    }
    return reason;
  }

  async #createSandbox(record: PodRecord, observed: ObservedPod, attempt: number): Promise<void> {
    const { cri, clock } = this.#options;
    const pod = record.pod && allocatedPod(record.pod, record.checked);
    if (pod === undefined) return;
    const event = this.#eventsOf(pod);
    if (observed.sandboxes.length > 0) {
      event('Normal', 'SandboxChanged', 'Pod sandbox changed, it will be killed and re-created.');
    }
    try {
      const runtimeHandler = await this.#options.sources.runtimeHandler(pod);
      const because = await this.#simulatedBecause(pod, event);
      const config = await this.#sandboxConfig(pod, attempt, runtimeHandler, because, event);
      await cri.call('RunPodSandbox', { config, runtimeHandler });
      record.sandboxFailure = undefined;
    } catch (error) {
      record.sandboxFailure = nextRetry(record.sandboxFailure, sandboxRetryMsFirst, elapsedMs(clock));
      const origin = error instanceof GrpcError ? 'rpc error: ' : '';
      event('Warning', 'FailedCreatePodSandBox', `Failed to create pod sandbox: ${origin}${messageOf(error)}`);
    }
  }

  async #start(record: PodRecord, observed: ObservedPod, action: Start): Promise<void> {
    const { clock, hostIps, restartDelayMsMax } = this.#options;
    const pod = record.pod && allocatedPod(record.pod, record.checked);
    const { signal } = record.termination;
    if (pod === undefined || signal.aborted) return;
    const { attempt, sandboxId, round, exitedMs } = action;
    const container = allContainers(pod).find(({ name }) => name === action.container.name) ?? action.container;
    const sandbox = observed.sandboxes.find(({ id }) => id === sandboxId);
    const podIps = podIpsOf(pod, sandbox, hostIps);
    const event = this.#eventsOf(pod, container.name);
    const countRestart = (): void => {
      const next = nextBackoff(record.restarts.get(container.name), elapsedMs(clock), restartDelayMsMax, exitedMs);
      if (exitedMs !== undefined) record.restarts.set(container.name, next);
    };
    try {
      if (attempt > 0) await this.refreshVolumes(record, pod);
      const because = sandbox?.annotations[simulatedBecauseAnnotation];
      const runtimeHandler = sandbox?.runtimeHandler ?? '';
      const sandboxConfig = await this.#sandboxConfig(pod, sandbox?.metadata.attempt ?? 0, runtimeHandler, because);
      const targetId = targetIdOf(container, observed, sandboxId);
      const { volumes, volumeGroups } = record;
      const at = { attempt, sandboxId, sandboxConfig, runtimeHandler, podIps, volumes, volumeGroups, round };
      const id = await startContainer(this.#options, { pod, container, ...at, targetId, event, signal });
      noteResources(record, id, pod, container);
      record.waiting.delete(container.name);
      record.pulls.delete(container.name);
      countRestart();
      this.#postStart(record, pod, container, id, podIps[0] ?? '');
    } catch (error) {
      if (error === signal.reason) return;
      if (!(error instanceof StartError)) throw error;
      if (error.reason === 'RunContainerError') countRestart();
      startFailed(record, container, error, event, elapsedMs(clock));
    }
  }

  async #remove(record: PodRecord, observed: ObservedPod, id: string): Promise<void> {
    await this.#options.cri.call('RemoveContainer', { containerId: id });
    forgetContainer(record, id);
    const run = observed.containers.find((each) => each.id === id)?.metadata;
    if (record.pod && run) await this.#options.files.removeRun(record.pod, run.name, run.attempt);
  }

  async #resize(record: PodRecord, { id, container }: Resize): Promise<void> {
    const { cri, machineMemory, cgroups } = this.#options;
    const pod = record.checked;
    if (pod === undefined) return;
    // the kernel may refuse to lower the pod's limit until the container's is lowered, so `prepare` runs again below
    await cgroups?.prepare(pod);
    const linux = resourcesOf(pod, container, machineMemory);
    // runtimes treat 0 as "unchanged", so "no limit" is sent as -1
    const limits = { cpuQuota: linux.cpuQuota || -1, memoryLimitInBytes: linux.memoryLimitInBytes || -1 };
    await cri.call('UpdateContainerResources', { containerId: id, linux: { ...linux, ...limits } });
    await cgroups?.prepare(pod);
    noteResources(record, id, pod, container);
  }

  #postStart(record: PodRecord, pod: Pod, container: Container, containerId: string, podIp: string): void {
    const hook = container.lifecycle?.postStart;
    if (!hook) return;
    const { uid, startHooks, hookFailures, termination } = record;
    const { controller, unlink } = linkedAbort([termination.signal, this.#closing.signal]);
    startHooks.add(containerId);
    this.#run(async () => {
      const failure = await runHook(hook, { pod, container, containerId, podIp }, this.#options, controller.signal);
      unlink();
      if (failure === undefined) startHooks.delete(containerId);
      if (failure === undefined || controller.signal.aborted) return;
      this.#options.log.debug({ pod: keyOf(pod), container: container.name, failure }, 'a postStart hook failed');
      // The event omits the hook's output, which may be secret, because more people can read events than logs.
      this.#eventsOf(pod, container.name)('Warning', 'FailedPostStartHook', 'PostStartHook failed');
      hookFailures.set(containerId, failure);
    }, uid);
  }

  /** Stops a container in the background. If it is already stopping, only an earlier deadline has an effect. */
  stopInBackground(record: PodRecord, action: StopAction): void {
    const { clock } = this.#options;
    const { id, graceMs, why, replaced } = action;
    const untilMs = Math.min(elapsedMs(clock) + graceMs, record.endsAtMs ?? Infinity);
    const known = record.stopping.get(id);
    if (known !== undefined && untilMs >= known) return;
    record.stopping.set(id, untilMs);
    if (replaced) record.replaced.add(id);
    const { pod } = record;
    const event: EventSink = pod ? this.#eventsOf(pod, action.name) : () => {};
    if (known === undefined) event('Normal', 'Killing', why);
    const isCurrent = (): boolean => record.stopping.get(id) === untilMs;
    this.#run(async () => {
      try {
        await this.#stopper.stop({ pod, action, untilMs, isCurrent, event });
        if (isCurrent()) record.stopping.delete(id);
      } catch (error) {
        await this.#pauseAfter(record.uid, error);
        if (isCurrent()) record.stopping.set(id, Infinity);
      }
    }, record.uid);
  }

  /** Waits after a failure, because an immediate retry would usually fail again. */
  async #pauseAfter(uid: string, error: unknown): Promise<void> {
    if (this.#closing.signal.aborted) return;
    this.#options.log.warn({ uid, error: messageOf(error) }, 'a background action for a pod failed');
    await sleep(failurePauseMs, this.#options.clock);
  }

  #run(action: () => Promise<void>, uid: string): void {
    void action()
      .catch((error: unknown) => this.#pauseAfter(uid, error))
      .finally(() => {
        if (!this.#closing.signal.aborted) this.#options.changed(uid);
      });
  }
}
