import type { ObjectMeta } from '../../../api/types/meta-v1.ts';
import { sleep, type Clock } from '../../../base/clock.ts';
import { isNotFound } from '../../../client/api-errors.ts';
import { pods } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { readDeletedPod } from '../../../node/kubelet/deleted-logs/deleted-logs.ts';
import type { ContainerRun } from './find-logs.ts';
import type { Attributes } from './log-record.ts';

type PodMeta = Pick<ObjectMeta, 'annotations' | 'labels' | 'ownerReferences'>;

const ownerKinds: ReadonlySet<string> = new Set(['ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job']);

/**
 * Returns the names of the workloads that own a pod.
 * It derives Deployment and CronJob names from the name of the ReplicaSet or Job.
 */
function workloadsOf({ labels = {}, ownerReferences = [] }: PodMeta): Record<string, string> {
  const owner = ownerReferences.find(({ controller }) => controller);
  if (owner === undefined || !ownerKinds.has(owner.kind)) return {};
  const { kind, name } = owner;
  const hash = labels['pod-template-hash'];
  const deployment = kind === 'ReplicaSet' && hash !== undefined && name.endsWith(`-${hash}`);
  // a CronJob appends the scheduled time, in minutes, to its Jobs' names
  const cronJob = kind === 'Job' ? /^(.+)-\d{8,}$/.exec(name)?.[1] : undefined;
  return {
    [`k8s.${kind.toLowerCase()}.name`]: name,
    ...(deployment && { 'k8s.deployment.name': name.slice(0, -(hash.length + 1)) }),
    ...(cronJob !== undefined && { 'k8s.cronjob.name': cronJob }),
  };
}

const servicePrefix = 'resource.opentelemetry.io/';

/**
 * The precedence of workload kinds for `service.name`, from
 * https://opentelemetry.io/docs/specs/semconv/non-normative/k8s-attributes/
 */
const nameOrder = ['deployment', 'replicaset', 'statefulset', 'daemonset', 'cronjob', 'job'];

/** Returns the resource attributes for a container's logs, named as in OpenTelemetry's semantic conventions. */
export function resourceOf(run: ContainerRun, meta: PodMeta): Attributes {
  const { annotations = {}, labels = {} } = meta;
  const workloads = workloadsOf(meta);
  const workload = nameOrder.map((kind) => workloads[`k8s.${kind}.name`]).find((name) => name !== undefined);
  const chosen = Object.entries(annotations)
    .filter(([key]) => key.startsWith(servicePrefix))
    .map(([key, value]) => [key.slice(servicePrefix.length), value]);
  const version = labels['app.kubernetes.io/version'];
  return {
    'service.name': labels['app.kubernetes.io/name'] ?? workload ?? run.pod,
    'service.namespace': run.namespace,
    'service.instance.id': `${run.namespace}.${run.pod}.${run.container}`,
    ...(version !== undefined && { 'service.version': version }),
    'k8s.namespace.name': run.namespace,
    'k8s.pod.name': run.pod,
    'k8s.pod.uid': run.uid,
    'k8s.container.name': run.container,
    'k8s.container.restart_count': run.restarts,
    'k8s.node.name': run.node,
    ...workloads,
    ...(Object.fromEntries(chosen) as Attributes),
  };
}

const podsMax = 10_000;
const answerMsMax = 2000;
/** How long to skip API requests after one has failed. */
const pauseMs = 10_000;
/** How long to retry at first, because the export starts together with the API servers. */
const startMs = 8000;
const retryMs = 250;

/** Caches pod metadata from the API server. */
export class PodFacts {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #known = new Map<string, PodMeta>();
  readonly #retriesUntilMs: number;
  #pausedUntilMs = -Infinity;

  constructor(client: KubeClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
    this.#retriesUntilMs = clock.monotonicMs() + startMs;
  }

  async resourceOf(run: ContainerRun): Promise<Attributes> {
    return resourceOf(run, this.#known.get(run.uid) ?? (await this.#fetchMetadata(run)));
  }

  /**
   * Returns empty metadata if no API server responds. The export must continue, because logs matter most during an
   * outage.
   */
  async #fetchMetadata(run: ContainerRun): Promise<PodMeta> {
    const { namespace, pod, uid, folder } = run;
    if (this.#clock.monotonicMs() < this.#pausedUntilMs) return {};
    const pending = this.#client.resource(pods, { metadataOnly: true }).get(pod, namespace);
    try {
      const found = await Promise.race([pending, sleep(answerMsMax, this.#clock)]);
      if (!found) throw new Error('no answer');
      // compare the uid, because a new pod can have the name of a deleted one
      return this.#remember(uid, found.metadata?.uid === uid ? found.metadata : readDeletedPod(folder)?.metadata);
    } catch (error) {
      pending.catch(() => {});
      if (isNotFound(error)) return this.#remember(uid, readDeletedPod(folder)?.metadata);
      if (this.#clock.monotonicMs() < this.#retriesUntilMs)
        return sleep(retryMs, this.#clock).then(() => this.#fetchMetadata(run));
      this.#pausedUntilMs = this.#clock.monotonicMs() + pauseMs;
      return {};
    }
  }

  #remember(uid: string, meta: PodMeta = {}): PodMeta {
    if (this.#known.size >= podsMax) this.#known.clear();
    const { annotations = {}, labels, ownerReferences } = meta;
    const used = Object.entries(annotations).filter(([key]) => key.startsWith(servicePrefix)); // others can be large
    const facts = { annotations: Object.fromEntries(used), labels, ownerReferences } as PodMeta;
    this.#known.set(uid, facts);
    return facts;
  }
}
