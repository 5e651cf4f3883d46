import { join } from 'node:path';
import { amountsOf } from '../../api/pods/pod-resources.ts';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import { nodeMatchesSelector } from '../../api/pods/node-selection.ts';
import { sharedVolumesLabel } from '../../api/volumes/local-volumes.ts';
import { familyItems } from '../../base/net/ip-block.ts';
import { messageOf } from '../../client/api-errors.ts';
import { createEventRecorder, type EventRecorder } from '../../client/events.ts';
import { InformerFactory } from '../../client/informer.ts';
import { nodes, pods, services } from '../../client/resources.ts';
import type { Informer } from '../../client/types.ts';
import { admissionFailure, nodeFailure, pressureFailure } from './pods/admission.ts';
import type { PodCgroups } from './cgroups/pod-cgroups.ts';
import { isMirror, isStaticUid } from './static/manifest.ts';
import { csiStorage } from './volumes/csi/csi-storage.ts';
import type { Kubelet, KubeletOptions } from './kubelet-options.ts';
import { makeServices, podCgroupsOf, type KubeletServices } from './kubelet-services.ts';
import { missingImagesFor, type MissingImages } from './missing-images.ts';
import { NodeAgent } from './node/node-agent.ts';
import { nodeObject } from './node/node-object.ts';
import type { NodeInput } from './node/node-input.ts';
import { PodActions } from './pods/pod-actions.ts';
import { PodFiles } from './pod-files.ts';
import { PodLifecycleEvents } from './pods/pod-lifecycle-events.ts';
import { apiPodSources, type PodSources } from './sources/pod-sources.ts';
import { PodWorkers } from './pods/pod-workers.ts';
import { probeEvents } from './probes/probe-events.ts';
import { ProbeManager } from './probes/probe-manager.ts';
import { probeRunnerFor } from './probes/probe-runner.ts';
import { resizePending } from './plan/resize.ts';
import { periodsFor } from './runtime/runtime-connection.ts';
import { runtimeHealth, type RuntimeHealth } from './runtime/runtime-health.ts';
import { hostHasAppArmor } from '../../base/system/apparmor.ts';
import { securityFailure } from './containers/security-admission.ts';
import { shutdownNotReady } from './shutdown/node-shutdown.ts';
import type { KubeletEnvironment } from './kubelet-environment.ts';
import { UserNamespaces } from './containers/user-namespaces.ts';

/** How often to refresh ConfigMap, Secret and token volumes, as in Kubernetes' kubelet. */
const volumeRefreshMsDefault = 60_000;
const heartbeatMsDefault = 10_000;
/** How long a stopping kubelet waits for the API server. It is short, to leave time for stopping the containers. */
const lastRequestsMs = 1500;
const clusterDomainDefault = 'cluster.local';

/** Connects the parts of the kubelet. */
export class NodeKubelet implements Kubelet {
  readonly registered: Promise<void>;
  readonly #options: KubeletOptions;
  readonly #surroundings: KubeletEnvironment;
  readonly #factory: InformerFactory;
  readonly #pods: Informer<Pod>;
  readonly #recorder: EventRecorder;
  readonly #files: PodFiles;
  readonly #probes: ProbeManager;
  readonly #missingImages: MissingImages | undefined;
  readonly #actions: PodActions;
  readonly #workers: PodWorkers;
  readonly #lifecycle: PodLifecycleEvents;
  readonly #agent: NodeAgent;
  readonly #services: KubeletServices;
  /** undefined if the node simulates its pods */
  readonly #csi: ReturnType<typeof csiStorage> | undefined;
  readonly #cgroups: PodCgroups | undefined;
  readonly #requests = new AbortController();
  #setRegistered: () => void = () => {};
  #health: RuntimeHealth;
  #podCidr: string | undefined;
  #synced = false;
  #cancelHealth: () => void = () => {};
  #cancelRefresh: () => void = () => {};
  #refreshing: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;

  constructor(given: KubeletOptions, surroundings: KubeletEnvironment) {
    const options = { ...given, client: given.client.scoped?.(this.#requests.signal) ?? given.client };
    const { client, nodeName } = options;
    const { clock, log, dataDir, runtime, health } = surroundings;
    this.#options = options;
    this.#surroundings = surroundings;
    this.#health = health;
    this.registered = new Promise((done) => (this.#setRegistered = done));
    this.#factory = new InformerFactory(client, { log, clock });
    this.#pods = this.#factory.informer(pods, { fieldSelector: `spec.nodeName=${nodeName}` });
    this.#recorder = createEventRecorder({ client, component: 'kubelet', host: nodeName, clock, log });
    this.#files = new PodFiles(dataDir, options.clusterDomain ?? clusterDomainDefault, options.nodeLogs);
    this.#probes = this.#makeProbes();
    const sources = apiPodSources(client, this.#factory.informer(services), clock);
    this.#pods.addHandlers({ deleted: () => sources.retain(this.#podList()) });
    this.#missingImages = missingImagesFor(options, { cri: runtime.cri, sources, clock });
    this.#cgroups = podCgroupsOf(surroundings, () => this.#podList());
    const node = (): Node | undefined => this.#agent.node;
    const { isSimulated } = surroundings;
    const csi = { client, clock, log, nodeName, dataDir, node, reportInUse: () => this.#agent.updateStatus() };
    this.#csi = isSimulated ? undefined : csiStorage(csi, sources, this.#recorder);
    this.#actions = this.#makeActions(sources);
    this.#workers = this.#makeWorkers();
    this.#lifecycle = new PodLifecycleEvents({
      ...surroundings,
      cri: runtime.cri,
      changed: (uid) => this.#changedInRuntime(uid),
      relistMs: options.relistMs ?? periodsFor(options.runtimeEndpoint).relistMs,
    });
    this.#services = this.#makeServices();
    this.#agent = new NodeAgent({
      client,
      clock,
      log,
      input: () => this.#nodeInput(),
      observed: (node) => this.#observed(node),
      statusUpdateMs: options.statusUpdateMs ?? heartbeatMsDefault,
      leaseMs: options.leaseMs ?? heartbeatMsDefault,
    });
  }

  get runtimeVersion(): string {
    return this.#surroundings.runtime.version;
  }

  get runtimeEndpoint(): string {
    return this.#surroundings.runtime.cri.endpoint;
  }

  get port(): number {
    return this.#services.server?.port ?? 0;
  }

  async start(): Promise<void> {
    const { clock, log } = this.#surroundings;
    await this.#services.server?.listen();
    this.#pods.addHandlers({
      added: (pod) => this.#set(pod),
      updated: (_, pod) => this.#set(pod),
      deleted: (pod) => this.#gone(pod),
    });
    await this.#csi?.volumes.start();
    await this.#lifecycle.relist().catch(() => {});
    this.#lifecycle.start();
    this.#background(this.#register(), 'cannot register the node');
    this.#factory.start();
    this.#workers.start();
    await this.#services.staticPods.start();
    this.#services.housekeeping?.start();
    this.#files.deletedLogs.start();
    await this.#csi?.drivers.start();
    this.#missingImages?.start(this.#workers);
    this.#background(this.#removeLeftovers(), 'cannot check for leftovers of deleted pods');
    this.#cancelHealth = clock.every(periodsFor(this.#options.runtimeEndpoint).healthMs, () =>
      this.#background(this.#checkHealth(), "cannot write the node's status"),
    );
    this.#cancelRefresh = clock.every(this.#options.volumeRefreshMs ?? volumeRefreshMsDefault, () => {
      this.#refreshing ??= this.#workers.refreshVolumes().finally(() => (this.#refreshing = undefined));
    });
    log.info({ runtime: this.runtimeVersion, endpoint: this.runtimeEndpoint }, 'the kubelet is running');
  }

  #set(pod: Pod): void {
    if (isMirror(pod)) this.#services.staticPods.recheck();
    else this.#workers.set(this.#options.adaptPod?.(pod) ?? pod);
  }

  #gone(pod: Pod): void {
    if (isMirror(pod)) this.#services.staticPods.recheck();
    else this.#workers.gone(pod.metadata?.uid ?? '');
  }

  /** Returns all pods that must run here. */
  #podList(): Pod[] {
    return [...this.#pods.lister.list().filter((pod) => !isMirror(pod)), ...this.#services.staticPods.list()];
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    // if containers cannot outlive the kubelet, stop them gracefully, as in a node shutdown
    if (this.#options.podsEndWithinMs !== undefined) await this.#services.housekeeping?.shutDown();
    const cancelAbort = this.#surroundings.clock.after(lastRequestsMs, () => this.#requests.abort());
    this.#cancelHealth();
    this.#cancelRefresh();
    this.#actions.close();
    await this.#missingImages?.stop();
    const { server, housekeeping, staticPods } = this.#services;
    await Promise.all([server?.close(), housekeeping?.stop(), staticPods.stop(), this.#csi?.drivers.stop()]);
    await Promise.all([this.#agent.stop(), this.#factory.stop()]);
    await Promise.all([this.#workers.stop(), this.#lifecycle.stop()]);
    this.#probes.stop(); // only after the workers have stopped, because they start probes
    await Promise.all([this.#refreshing, this.#files.deletedLogs.stop()]);
    await this.#cgroups?.close();
    await this.#recorder.stop();
    cancelAbort();
    await this.#surroundings.runtime.close();
  }

  async #register(): Promise<void> {
    await this.#agent.start();
    const { node } = this.#agent;
    if (node === undefined) return; // the kubelet was stopped before it registered
    this.#setRegistered();
    this.#services.staticPods.recheck();
    this.#recorder.event(nodes, node, 'Normal', 'Starting', 'Starting kubelet.');
  }

  /** Cleans up the containers and files of pods that were deleted while no kubelet ran. */
  async #removeLeftovers(): Promise<void> {
    await this.#pods.synced();
    this.#synced = true;
    await this.#endUnknownPods();
    if (this.#services.staticPods.isListed) return;
    await this.#services.staticPods.listed();
    await this.#endUnknownPods();
  }

  /** False while a pod with this uid may exist without our knowledge. */
  #wouldKnow(uid: string): boolean {
    return this.#synced && (!isStaticUid(uid) || this.#services.staticPods.isListed);
  }

  async #endUnknownPods(): Promise<void> {
    const uids = [...this.#lifecycle.uids(), ...(await this.#files.uids())];
    const known = new Set(this.#podList().map(({ metadata }) => metadata?.uid));
    for (const uid of uids) if (!known.has(uid) && this.#wouldKnow(uid)) this.#workers.gone(uid);
  }

  #changedInRuntime(uid: string): void {
    if (this.#workers.has(uid)) this.#workers.wake(uid);
    // Once the informer has synced, a pod without a worker is unknown to the API server, so clean it up.
    else if (this.#wouldKnow(uid)) this.#workers.gone(uid);
  }

  async #checkHealth(): Promise<void> {
    const before = this.#health.notReady;
    this.#health = await runtimeHealth(this.#surroundings.runtime.cri, this.#health.features);
    if (before !== this.#health.notReady && this.#agent.node && !this.#stopping) await this.#agent.updateStatus();
  }

  #observed(node: Node): void {
    this.#useCidrOf(node);
    const removal = this.#surroundings.volumes.removeRequested(this.#options.client, node);
    this.#background(removal, 'cannot remove volumes; will try again');
  }

  #useCidrOf({ spec }: Node): void {
    const given = this.#options.podCidr ?? spec?.podCIDRs?.join(',');
    if (!given || given === this.#podCidr) return;
    this.#podCidr = given;
    const request = { runtimeConfig: { networkConfig: { podCidr: given } } };
    const updated = this.#surroundings.runtime.cri.call('UpdateRuntimeConfig', request).then(() => this.#checkHealth());
    updated.catch(() => (this.#podCidr = undefined)); // try again with the next status update
    this.#background(updated, 'cannot pass the pod CIDR to the runtime');
  }

  #background(work: Promise<void>, what: string): void {
    work.catch((error: unknown) => {
      if (!this.#stopping) this.#surroundings.log.warn({ error: messageOf(error) }, what);
    });
  }

  #nodeInput(): NodeInput {
    const { nodeName, nodeIp, labels, podCidr, simulationNote, waitsForCloud, sharedVolumesFolder } = this.#options;
    const { machine, clock, volumes, resources, settings } = this.#surroundings;
    return {
      name: nodeName,
      ips: familyItems(nodeIp),
      port: this.port,
      labels: {
        ...labels,
        ...(sharedVolumesFolder && { [sharedVolumesLabel]: this.#options.sharedVolumesGroup ?? 'true' }),
      },
      waitsForCloud,
      podCidr,
      taints: settings.registerWithTaints,
      volumesFolder: volumes.folder,
      volumesId: volumes.id,
      volumesInUse: this.#csi?.volumes.inUse,
      ...resources,
      pressures: this.#services.housekeeping?.pressures ?? new Set(),
      machine,
      runtimeVersion: this.runtimeVersion,
      notReady:
        this.#services.housekeeping?.refusal === undefined
          ? (this.#lifecycle.problem ?? this.#health.notReady)
          : shutdownNotReady,
      features: this.#health.features,
      images: this.#health.images,
      limitations: this.#surroundings.runtime.limitations(),
      simulationNote: simulationNote ?? this.#missingImages?.describe(this.#workers.simulated()),
      nowMs: clock.nowMs(),
    };
  }

  #makeServices(): KubeletServices {
    return makeServices({
      options: this.#options,
      surroundings: this.#surroundings,
      files: this.#files,
      workers: this.#workers,
      recorder: this.#recorder,
      pods: () => this.#podList(),
      podNamed: (namespace, name) => {
        const found = this.#pods.lister.get(name, namespace);
        return found && isMirror(found) ? this.#services.staticPods.named(namespace, name) : found;
      },
      apiPods: this.#pods.lister,
      node: () => this.#agent.node,
      nodeChanged: () => this.#background(this.#agent.updateStatus(), "cannot write the node's status"),
    });
  }

  #makeProbes(): ProbeManager {
    const { clock, runtime, activity } = this.#surroundings;
    return new ProbeManager({
      clock,
      run: activity.watchProbes(probeRunnerFor(runtime)),
      changed: (uid) => this.#workers.wake(uid),
      failed: probeEvents(this.#recorder),
    });
  }

  #makeActions(sources: PodSources): PodActions {
    const { nodeName, nodeIp, clusterDns = [], clusterDomain = clusterDomainDefault } = this.#options;
    const { dataDir, machine, runtime, resources, settings, cgroups } = this.#surroundings;
    return new PodActions({
      ...this.#options,
      ...this.#surroundings,
      cgroups: this.#cgroups,
      csi: this.#csi?.volumes,
      localVolumes: this.#surroundings.volumes,
      restartDelayMsMax: settings['crashLoopBackOff.maxContainerRestartPeriod'],
      cri: runtime.cri,
      recorder: this.#recorder,
      files: this.#files,
      sources,
      missingImages: this.#missingImages,
      pods: () => this.#podList(),
      hostIps: familyItems(nodeIp),
      machineMemory: machine.memoryBytes,
      killsWholeContainer:
        cgroups.roots.isUnified && cgroups.roots.folders.has('memory') && !settings.singleProcessOOMKill,
      simulates: runtime.simulates,
      isSimulated: runtime.isSimulated,
      resume: runtime.resume,
      dns: { servers: clusterDns, domain: clusterDomain },
      features: () => this.#health.features,
      userNamespaces: new UserNamespaces(
        join(dataDir, 'pods'),
        amountsOf(resources.capacity)['pods'] ?? 0,
        this.#options.runtimeEndpoint === 'oci',
      ),
      node: () => ({
        name: nodeName,
        ips: familyItems(nodeIp),
        allocatable: resources.allocatable,
        matches: async (selector) => {
          const matches = (): boolean => nodeMatchesSelector(this.#agent.node ?? {}, selector);
          if (!matches()) await this.#agent.recheck(); // a label may be new
          return matches();
        },
      }),
      changed: (uid) => this.#workers.wake(uid),
    });
  }

  #makeWorkers(): PodWorkers {
    const { client, nodeIp, allowedUnsafeSysctls = [] } = this.#options;
    const { runtime, resources } = this.#surroundings;
    const hasAppArmor = (pod: Pod): boolean => runtime.simulates(pod) || hostHasAppArmor();
    const allocatable = amountsOf(resources.allocatable);
    return new PodWorkers({
      ...this.#surroundings,
      client,
      cri: runtime.cri,
      recorder: this.#recorder,
      probes: this.#probes,
      actions: this.#actions,
      files: this.#files,
      hostIps: familyItems(nodeIp),
      runtimeNameFor: runtime.nameFor,
      maybeRefetchNode: async (pod) => {
        const { node } = this.#agent;
        if (nodeFailure(pod, node ?? nodeObject(this.#nodeInput())) === undefined) return;
        if (node === undefined) throw new Error('the Node is not registered yet, so its labels are unknown');
        await this.#agent.recheck();
      },
      admit: (pod, others) =>
        this.#services.housekeeping?.refusal ??
        securityFailure(pod, {
          features: this.#health.features,
          hasAppArmor: hasAppArmor(pod),
          allowedUnsafeSysctls,
        }) ??
        pressureFailure(pod, this.#services.housekeeping?.pressures ?? new Set()) ??
        admissionFailure(pod, others, this.#agent.node ?? nodeObject(this.#nodeInput()), allocatable),
      resizePending: (pod, others) => resizePending(pod, others, allocatable),
    });
  }
}
