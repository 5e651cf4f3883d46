import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import { mirrorAnnotation } from '../../../api/validation/pod-annotations.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { isAlreadyExists, messageOf } from '../../../client/api-errors.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import { pods } from '../../../client/resources.ts';
import { keyOf, type KubeClient, type Lister } from '../../../client/types.ts';
import { PeriodicTask } from '../../../base/time/periodic-task.ts';
import { readManifests, type ReadManifests } from './manifest-files.ts';
import { isMirror } from './manifest.ts';

export interface StaticPodRunner {
  has(uid: string): boolean;
  /** `reportedAs` is the uid of the mirror pod, or '' if there is none now */
  set(pod: Pod, reportedAs: string): void;
  gone(uid: string): void;
}

const terminationCheckMs = 1000;

export interface StaticPodsOptions {
  /** a folder of manifests, or a single manifest file; '' for none */
  readonly path: string;
  readonly nodeName: string;
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly periodMs: number;
  /** this node's pods in the API server */
  readonly apiPods: Lister<Pod>;
  readonly node: () => Node | undefined;
  readonly runner: StaticPodRunner;
}

/** Runs the pods that manifest files on this node define, even without an API server, and creates their mirror pods. */
export class StaticPods {
  readonly #options: StaticPodsOptions;
  /** the running pods by namespace and name */
  readonly #running = new Map<string, Pod>();
  #wanted: ReadonlyMap<string, Pod> = new Map();
  #found: ReadManifests = { pods: new Map(), files: new Map(), problems: new Map() };
  /** each pod's manifest file, by the pod's namespace and name */
  #files: ReadonlyMap<string, string> = new Map();
  /** the uids of mirror pods that this kubelet has seen in a phase other than Succeeded or Failed */
  readonly #ownMirrors = new Set<string>();
  readonly #firstList = Promise.withResolvers<void>();
  #isListed = false;
  #rounds: PeriodicTask | undefined;
  #isRecheckPending = false;
  #cancelRecheck: (() => void) | undefined;

  constructor(options: StaticPodsOptions) {
    this.#options = options;
  }

  /** Resolves after the first read of the files. */
  async start(): Promise<void> {
    const { clock, log, periodMs, path } = this.#options;
    await this.#read();
    this.#run();
    const what = 'sync the mirrors of static pods';
    // Without a manifest path there is nothing to poll.
    // Leftover mirror pods are still removed, because their events trigger a sync.
    const options = { clock, log, what, periodMs: path === '' ? undefined : periodMs };
    this.#rounds = new PeriodicTask(options, () => this.#sync()).schedule();
    if (this.#isRecheckPending) void this.#rounds.now();
  }

  /** True if the path has been readable once. Until then, there may be static pods that we do not know. */
  get isListed(): boolean {
    return this.#isListed;
  }

  /** Resolves when `isListed` becomes true. */
  listed(): Promise<void> {
    return this.#firstList.promise;
  }

  async stop(): Promise<void> {
    await this.#rounds?.stop();
    this.#cancelRecheck?.();
  }

  /** Returns the static pods, each with the status of its mirror pod. */
  list(): Pod[] {
    return [...this.#running.values()].map((pod) => ({ ...pod, status: this.#mirrorOf(pod)?.status ?? {} }));
  }

  named(namespace: string, name: string): Pod | undefined {
    return this.list().find(({ metadata }) => metadata?.name === name && metadata.namespace === namespace);
  }

  /** Call this when a mirror pod has changed, or when the API server becomes reachable. */
  recheck(): void {
    if (this.#isRecheckPending) return;
    this.#isRecheckPending = true;
    void this.#rounds?.now();
  }

  async #sync(): Promise<void> {
    this.#isRecheckPending = false;
    await this.#read();
    this.#run();
    if (this.#options.node() === undefined || !this.#isListed) return;
    const mirrors = this.#options.apiPods.list().filter(isMirror);
    for (const uid of this.#ownMirrors)
      if (!mirrors.some((pod) => pod.metadata?.uid === uid)) this.#ownMirrors.delete(uid);
    for (const pod of mirrors) if (!this.#isCurrent(pod)) await this.#removeMirror(pod);
    for (const pod of this.#running.values()) if (this.#mirrorOf(pod) === undefined) await this.#createMirror(pod);
  }

  async #read(): Promise<void> {
    const { path, nodeName, log } = this.#options;
    const before = this.#found;
    const found = path === '' ? before : await readManifests(path, nodeName);
    for (const [file, problem] of found.problems) {
      if (before.problems.get(file) !== problem) log.error({ file, problem }, 'cannot run the static pod of this file');
    }
    // If a file is unreadable, incomplete or invalid now, the pod from its last valid version keeps running.
    const { problems } = found;
    const kept = [...this.#wanted].filter(([key]) => problems.has(path) || problems.has(this.#files.get(key) ?? ''));
    this.#wanted = new Map([...kept, ...found.pods]);
    this.#files = new Map([...this.#files, ...found.files].filter(([key]) => this.#wanted.has(key)));
    this.#found = found;
    this.#isListed ||= !problems.has(path);
  }

  /** Runs the pods. If a file changes, the new pod starts after the old one has terminated. */
  #run(): void {
    const { runner, clock } = this.#options;
    let isWaiting = false;
    for (const [key, pod] of this.#running) {
      const uid = pod.metadata?.uid ?? '';
      if (this.#wanted.get(key)?.metadata?.uid === uid) continue;
      if (runner.has(uid)) {
        runner.gone(uid);
        isWaiting = true;
      } else this.#running.delete(key);
    }
    this.#cancelRecheck?.();
    if (isWaiting) this.#cancelRecheck = clock.after(terminationCheckMs, () => this.recheck());
    for (const [key, pod] of this.#wanted) {
      const known = this.#running.get(key);
      if (known !== undefined && known.metadata?.uid !== pod.metadata?.uid) continue;
      this.#running.set(key, pod);
      const mirror = this.#mirrorOf(pod);
      runner.set(mirror ? { ...pod, status: mirror.status } : pod, mirror?.metadata?.uid ?? '');
    }
    if (this.#isListed) this.#firstList.resolve();
  }

  #mirrorOf(pod: Pod): Pod | undefined {
    const { name = '', namespace } = pod.metadata ?? {};
    const found = this.#options.apiPods.get(name, namespace);
    return found && isMirror(found) && this.#isCurrent(found) ? found : undefined;
  }

  #isCurrent(mirror: Pod): boolean {
    const { annotations, deletionTimestamp } = mirror.metadata ?? {};
    const pod = this.#running.get(keyOf(mirror));
    const isOfPod = deletionTimestamp === undefined && pod?.metadata?.uid === annotations?.[mirrorAnnotation];
    return isOfPod && !this.#endedBefore(mirror);
  }

  /**
   * True if the mirror was already Succeeded or Failed when this kubelet first saw it, as after a machine shutdown.
   * The pod then runs again and gets a new mirror.
   */
  #endedBefore({ metadata, status }: Pod): boolean {
    const uid = metadata?.uid ?? '';
    if (this.#ownMirrors.has(uid)) return false;
    if (isPodFinished({ status })) return true;
    this.#ownMirrors.add(uid);
    return false;
  }

  async #createMirror({ metadata, spec }: Pod): Promise<void> {
    const { client, node, log } = this.#options;
    const { uid, resourceVersion: _version, ...rest } = metadata ?? {};
    const owner = node()?.metadata;
    const reference = {
      apiVersion: 'v1',
      kind: 'Node',
      name: owner?.name ?? '',
      uid: owner?.uid ?? '',
      controller: true,
    };
    const annotations = { ...rest.annotations, [mirrorAnnotation]: uid ?? '' };
    const mirror: Pod = { metadata: { ...rest, annotations, ownerReferences: [reference] }, spec };
    try {
      await client.resource(pods).create(mirror, rest.namespace);
    } catch (error) {
      if (isAlreadyExists(error)) return; // the watch will report the existing mirror
      log.warn({ pod: keyOf(mirror), error: messageOf(error) }, 'could not create a mirror pod; trying again');
    }
  }

  async #removeMirror(mirror: Pod): Promise<void> {
    const { client, log } = this.#options;
    await deleteByUid(client.resource(pods), mirror, { gracePeriodSeconds: 0 }).catch((error: unknown) =>
      log.warn({ pod: keyOf(mirror), error: messageOf(error) }, 'could not delete a mirror pod; trying again'),
    );
  }
}
