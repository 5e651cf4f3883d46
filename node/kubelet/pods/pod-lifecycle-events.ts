import { nextRound, sleep, type Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { CriClient } from '../../cri/client.ts';
import type { KubeletActivity } from '../metrics/activity.ts';
import { podLabels } from '../plan/observed-pod.ts';

export interface PodLifecycleOptions {
  readonly cri: CriClient;
  readonly clock: Clock;
  readonly log: Log;
  /** called when the pod's state in the runtime has changed */
  readonly changed: (uid: string) => void;
  /**
   * how often to list all pods. This finds changes that the runtime's events miss, or all changes if the runtime sends
   * no events
   */
  readonly relistMs: number;
  readonly activity?: KubeletActivity;
}

/**
 * Finds pods that have changed in the runtime, through its event stream if it has one, and through periodic relists.
 */
export class PodLifecycleEvents {
  readonly #options: PodLifecycleOptions;
  readonly #abort = new AbortController();
  readonly #seen = new Map<string, string>();
  #loops: Promise<unknown> = Promise.resolve();
  #problem: string | undefined = 'the container runtime has not been checked yet';

  constructor(options: PodLifecycleOptions) {
    this.#options = options;
  }

  /** The error of the last relist, or undefined. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Returns the uids of all pods that the last relist found. */
  uids(): string[] {
    return [...this.#seen.keys()];
  }

  start(): void {
    this.#loops = Promise.all([this.#relistEach(), this.#readEvents()]);
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('the kubelet was stopped'));
    await this.#loops;
  }

  async #relistEach(): Promise<void> {
    const { clock, log, relistMs } = this.#options;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      try {
        await this.relist();
      } catch (error) {
        if (this.#problem === undefined)
          log.warn({ error: messageOf(error) }, 'could not list the pods of the container runtime');
        this.#problem = `container runtime is down: ${messageOf(error)}`;
      }
      await nextRound(relistMs, clock, signal);
    }
  }

  /** Lists the sandboxes and containers, and reports the pods that have changed since the last relist. */
  async relist(): Promise<void> {
    const { cri, changed, clock, activity } = this.#options;
    const startedMs = clock.monotonicMs();
    const [sandboxes, containers] = await Promise.all([cri.call('ListPodSandbox', {}), cri.call('ListContainers', {})]);
    const states = new Map<string, string>();
    for (const { id, state, labels } of [...sandboxes.items, ...containers.containers].sort((a, b) =>
      a.id < b.id ? -1 : 1,
    )) {
      const uid = labels[podLabels.uid];
      if (uid !== undefined) states.set(uid, `${states.get(uid) ?? ''}${id}:${state} `);
    }
    const uids = new Set([...states.keys(), ...this.#seen.keys()]);
    for (const uid of uids) {
      const state = states.get(uid);
      if (state === this.#seen.get(uid)) continue;
      if (state === undefined) this.#seen.delete(uid);
      else this.#seen.set(uid, state);
      changed(uid);
    }
    this.#problem = undefined;
    activity?.relisted(startedMs);
  }

  async #readEvents(): Promise<void> {
    const { cri, clock, log, changed } = this.#options;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      try {
        for await (const event of cri.events(signal)) {
          const uid = event.podSandboxStatus?.labels[podLabels.uid];
          if (uid !== undefined) changed(uid);
        }
      } catch (error) {
        if (error instanceof GrpcError && error.code === grpcCode.unimplemented) {
          log.debug({}, 'the container runtime has no event stream; polling for changes');
          return;
        }
      }
      await sleep(1000, clock, signal).catch(() => {});
    }
  }
}
