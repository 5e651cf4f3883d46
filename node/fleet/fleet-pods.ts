import { isReady } from '../../api/meta/conditions.ts';
import { allContainerStatuses, containerNamed, mainAndSidecars } from '../../api/pods/containers.ts';
import { isPodFinished } from '../../api/pods/pod-phase.ts';
import type { Pod, PodStatus } from '../../api/types/core-v1.ts';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { simulatedRuntimeName } from '../../api/extensions/simulated-runtime.ts';
import { ifFound } from '../../client/api-errors.ts';
import { asOneDecision } from '../../client/as-one-decision.ts';
import { deleteByUid } from '../../client/delete-by-uid.ts';
import type { InformerFactory } from '../../client/informer.ts';
import { pods } from '../../client/resources.ts';
import type { Informer, KubeClient } from '../../client/types.ts';
import { WorkQueue } from '../../client/work-queue.ts';
import { PodAddresses } from '../cri/pod-addresses.ts';
import { newRecord } from '../kubelet/plan/pod-record.ts';
import { reportedIps } from '../kubelet/status/pod-ips.ts';
import { podStatus } from '../kubelet/status/pod-status.ts';
import { statusPatch } from '../kubelet/status/status-patch.ts';
import { simulateAnnotation, simulationOf } from '../../api/pods/simulation.ts';
import { StoredTimes } from '../../base/time/stored-times.ts';
import { podStateAt, processOf, type PodState } from './pod-at.ts';

export interface FleetPodsOptions {
  readonly client: KubeClient;
  readonly factory: InformerFactory;
  readonly clock: Clock;
  readonly log: Log;
  /** returns a node's pod CIDR, or undefined if the node is halted or is not part of this fleet */
  readonly podCidrOf: (node: string) => string | undefined;
  readonly hostIps: readonly string[];
}

/** The number of concurrent requests. It is low enough not to delay other clients. */
const workers = 16;
const byNode = 'node';

/** True if the pod's status needs no further update as time passes. */
function isSettled(pod: Pod): boolean {
  if (pod.metadata?.deletionTimestamp !== undefined) return false;
  // if an init container fails, the pod's phase becomes Failed while its sidecars are still running
  if (isPodFinished(pod)) return !pod.status?.initContainerStatuses?.some(({ state }) => state?.running);
  // a readiness gate can make a ready pod unready at any time
  if (pod.spec?.readinessGates?.length) return false;
  const deadline = pod.spec?.activeDeadlineSeconds;
  return isReady(pod) && deadline === undefined && mainAndSidecars(pod).every((c) => !processOf(pod, c).exit);
}

const hasRun = (pod: Pod): boolean => allContainerStatuses(pod).some((each) => each.containerID);

/**
 * Returns the annotations that control the pod's simulation. Once a container has run, changes to them are ignored,
 * because the pod's whole history is computed from them.
 */
function simulationAnnotations({ metadata }: Pod, before: Pod | undefined): Record<string, string> | undefined {
  if (before && before.metadata?.uid === metadata?.uid && (isSlim(before) || hasRun(before)))
    return before.metadata?.annotations;
  const own = Object.entries(metadata?.annotations ?? {}).filter(([key]) => key.startsWith(simulateAnnotation));
  return own.length === 0 ? undefined : Object.fromEntries(own);
}

/**
 * Keeps only the identity, node, phase, addresses and simulation of a settled pod, so that ten thousand pods need
 * little memory. Other pods lose only managedFields and unused annotations. `before` is the cached pod of this name.
 */
function slimmed(whole: Pod, before: Pod | undefined): Pod {
  const annotations = simulationAnnotations(whole, before);
  const pod = { ...whole, metadata: { ...whole.metadata, annotations, managedFields: undefined } };
  if (!isSettled(pod)) return pod;
  const {
    apiVersion,
    kind,
    metadata: { name, namespace, uid, resourceVersion },
    spec,
    status,
  } = pod;
  return {
    apiVersion,
    kind,
    metadata: { name, namespace, uid, resourceVersion, annotations },
    spec: { nodeName: spec?.nodeName, containers: [] },
    status: { phase: status?.phase, podIP: status?.podIP, podIPs: status?.podIPs },
  };
}
const isSlim = ({ spec }: Pod): boolean => spec?.containers.length === 0;

/** Simulates the pods of a fleet: many simulated nodes that share one process. */
export class FleetPods {
  readonly #options: FleetPodsOptions;
  readonly #informer: Informer<Pod>;
  readonly #queue: WorkQueue;
  /** corrects the timestamps of unsettled pods after the wall clock jumps; keyed by pod uid */
  readonly #times: StoredTimes;
  readonly #addresses = new Map<string, PodAddresses>();
  /** the IP addresses of unfinished pods by uid, including addresses that are not yet in the pod's status */
  readonly #given = new Map<string, readonly string[]>();

  constructor(options: FleetPodsOptions) {
    this.#options = options;
    this.#times = new StoredTimes(options.clock);
    const transform = (pod: Pod): Pod =>
      slimmed(pod, this.kept(pod.metadata?.namespace ?? '', pod.metadata?.name ?? ''));
    this.#informer = options.factory.informer(pods, { fieldSelector: 'spec.nodeName!=', transform });
    this.#informer.addIndex(byNode, ({ spec }) => [spec?.nodeName ?? '']);
    this.#informer.addHandlers({
      added: (pod) => this.#onPod(pod),
      updated: (_, pod) => this.#onPod(pod),
      deleted: (pod) => {
        this.#times.forget(pod.metadata?.uid ?? '');
        this.#release(pod);
      },
    });
    this.#queue = new WorkQueue({ name: 'pods', workers, clock: options.clock, log: options.log });
  }

  /** Starts the workers once the informer has synced, so that the IP addresses already in use are known. */
  async start(): Promise<void> {
    await this.#informer.synced();
    this.#queue.start((key) => asOneDecision(this.#options.client, () => this.#reconcile(key)));
  }

  /** Returns the pod from the informer's cache. A settled pod lacks most of its fields there (see `slimmed`). */
  kept(namespace: string, name: string): Pod | undefined {
    return this.#informer.lister.get(name, namespace);
  }

  /** Processes the node's pods again. Called when a halted node resumes. */
  wake(node: string): void {
    for (const pod of this.#informer.lister.byIndex(byNode, node)) this.#onPod(pod);
  }

  stop(): Promise<void> {
    return this.#queue.stop();
  }

  #onPod(pod: Pod): void {
    if (isSlim(pod)) this.#times.forget(pod.metadata?.uid ?? '');
    const ips = reportedIps(pod);
    if (isPodFinished(pod)) this.#release(pod);
    else if (ips.length > 0 && !ips.some((ip) => this.#options.hostIps.includes(ip))) {
      this.#addressesOf(pod)?.reserve(ips);
      this.#given.set(pod.metadata?.uid ?? '', ips);
    }
    if (!isSlim(pod)) this.#queue.add(`${pod.metadata?.namespace}/${pod.metadata?.name}`);
  }

  #addressesOf({ spec }: Pod): PodAddresses | undefined {
    const node = spec?.nodeName ?? '';
    const cidr = this.#options.podCidrOf(node);
    if (cidr === undefined) return undefined;
    return this.#addresses.getOrInsertComputed(node, () => new PodAddresses(cidr));
  }

  #release(pod: Pod): void {
    const uid = pod.metadata?.uid ?? '';
    const ips = this.#given.get(uid) ?? [];
    this.#given.delete(uid);
    this.#addresses.get(pod.spec?.nodeName ?? '')?.release(ips);
  }

  #allocate(pod: Pod, addresses: PodAddresses): readonly string[] {
    if (pod.spec?.hostNetwork === true) return addresses.gateways;
    const uid = pod.metadata?.uid ?? '';
    const known = reportedIps(pod);
    if (known.length > 0) return known;
    const ips = this.#given.get(uid) ?? addresses.take();
    if (ips === undefined) throw new Error(`${addresses.cidr} has no free address`);
    this.#given.set(uid, ips);
    return ips;
  }

  async #reconcile(key: string): Promise<{ requeueAfterMs: number } | void> {
    const [namespace = '', name = ''] = key.split('/');
    const pod = this.#informer.lister.get(name, namespace);
    if (pod === undefined || isSlim(pod)) return undefined;
    const addresses = this.#addressesOf(pod);
    if (addresses === undefined) return undefined;
    const uid = pod.metadata?.uid;
    const correct = this.#times.of(uid ?? '');
    const nowMs = this.#options.clock.nowMs();
    const startedMs = Math.min(nowMs, correct('start', Date.parse(pod.status?.startTime ?? '')) || nowMs);
    const ips = this.#allocate(pod, addresses);
    const isDeleted = pod.metadata?.deletionTimestamp !== undefined;
    const state = podStateAt(pod, startedMs, nowMs, ips, correct);
    if (!isDeleted || state.hasEnded) await this.#write(pod, state);
    if (state.nextMs !== undefined) return { requeueAfterMs: state.nextMs - nowMs };
    if (isDeleted) await deleteByUid(this.#options.client.resource(pods), pod, { gracePeriodSeconds: 0 });
    return undefined;
  }

  async #write(pod: Pod, moment: PodState) {
    const { clock, hostIps, client } = this.#options;
    const { name = '', namespace, uid, annotations = {} } = pod.metadata ?? {};
    const record = { ...newRecord(uid ?? ''), restarts: new Map(moment.restarts), waiting: new Map(moment.waiting) };
    const status: PodStatus = podStatus({
      pod,
      observed: moment.observed,
      record: { ...record, failure: moment.failure },
      probes: (id) => {
        const container = moment.observed.containers.find((each) => each.id === id)?.metadata.name ?? '';
        const { ready, started } = simulationOf(annotations, container);
        const { readinessProbe, startupProbe } = containerNamed(pod, container) ?? {};
        return {
          ready: !readinessProbe || ready !== 'false',
          started: !startupProbe || started !== 'false',
          live: true,
        };
      },
      runtimeName: simulatedRuntimeName,
      hostIps,
      nowMs: clock.nowMs(),
      ending: moment.hasEnded,
    });
    const patch = statusPatch(pod.status, status);
    if (patch === undefined) return;
    // the uid is a precondition, so that the patch cannot change a newer pod with the same name
    const body = { metadata: { uid }, status: patch };
    await ifFound(client.resource(pods).patch(name, 'strategic', body, namespace, 'status'));
  }
}
