import type { Pod } from '../../api/types/core-v1.ts';
import { linkedAbort } from '../../base/abort.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { isNotFound, messageOf } from '../api-errors.ts';
import { ResourceInformer } from '../informer.ts';
import { pods } from '../resources.ts';
import { openLog, Position } from './container-log.ts';
import { LiveOrder } from './live-order.ts';
import { isRefusal, type LogProblems } from './log-problems.ts';
import { sourcesMaxDefault, type PodLogsOptions } from './pod-logs-options.ts';
import { sourcesOfPod } from './sources-of-pod.ts';
import type { LogLine, LogRange, LogSource } from './types.ts';

/** the delay before reconnecting to a log stream */
const retryMs = 1000;

/**
 * A container with all its runs. They share one position, because a request cannot name a run: it gets the newest or
 * the previous one, and the pod's status may not show those yet.
 */
interface Container {
  /** its newest run, by the pod's status */
  source: LogSource;
  readonly position: Position;
  /** the lines to read while `position` is at the start. Undefined for those since the command's start */
  range: LogRange | undefined;
  state: 'idle' | 'reading' | 'deleted';
}

const keyOf = ({ podUid, container }: LogSource): string => `${podUid}/${container}`;

class Follower {
  readonly order: LiveOrder;
  readonly #options: PodLogsOptions;
  readonly #problems: LogProblems;
  readonly #beganMs: number;
  readonly #containers = new Map<string, Container>();
  /** the containers that wait because too many logs are open, oldest first */
  readonly #waiting = new Set<Container>();
  #open = 0;

  constructor(options: PodLogsOptions, problems: LogProblems, beganMs: number) {
    this.#options = options;
    this.#problems = problems;
    this.#beganMs = beganMs;
    this.order = new LiveOrder(options.clock ?? systemClock);
  }

  /** Continues a log whose earlier lines were read up to `position`. */
  resume(source: LogSource, position: Position): void {
    const { range = {} } = this.#options;
    const hasFailed = this.#problems.has(source);
    const isUnread = hasFailed || (range.tailLines === 0 && source.isRunning);
    const container: Container = { source, position, range: isUnread ? range : undefined, state: 'idle' };
    this.#containers.set(keyOf(source), container);
    if (source.isRunning || hasFailed) this.#start(container);
  }

  look(pod: Pod): void {
    const { onSource, containers } = this.#options;
    for (const source of sourcesOfPod(pod, containers).current) {
      const known = this.#containers.get(keyOf(source));
      const isNewRun = known?.source.containerId !== source.containerId;
      if (!isNewRun && known.source.isRunning === source.isRunning) continue;
      const container = known ?? { source, position: new Position(), range: {}, state: 'idle' };
      this.#containers.set(keyOf(source), container);
      const before = container.source;
      container.source = source;
      if (container.state === 'idle') {
        if (this.#start(container)) onSource?.(source, 'joins');
      } else if (isNewRun) {
        onSource?.(before, 'ends');
        onSource?.(source, 'joins');
      }
    }
  }

  /** Forgets the containers of deleted pods. */
  forget(isDeleted: (podUid: string) => boolean): void {
    for (const [key, container] of this.#containers) {
      if (!isDeleted(container.source.podUid)) continue;
      container.state = 'deleted';
      this.#containers.delete(key);
      this.#waiting.delete(container);
    }
  }

  /** Returns false if too many logs are open. */
  #start(container: Container): boolean {
    const { onProblem, sourcesMax = sourcesMaxDefault } = this.#options;
    if (this.#open < sourcesMax) {
      this.#waiting.delete(container);
      void this.#follow(container);
      return true;
    }
    if (this.#waiting.size === 0)
      onProblem?.(`more than ${sourcesMax} containers match; the logs of the rest are not shown until others end`);
    this.#waiting.add(container);
    return false;
  }

  /**
   * A stream ends when the container exits, but also if the connection breaks or the log file is replaced. The server
   * does not say which happened. So this keeps reconnecting, and reads one last time after the container has exited.
   */
  async #follow(container: Container): Promise<void> {
    const { signal, clock, onSource } = this.#options;
    const first = container.source;
    const isDeleted = (): boolean => container.state === 'deleted';
    container.state = 'reading';
    this.#open++;
    while (!signal.aborted) {
      const { source } = container;
      let isComplete = !source.isRunning;
      try {
        await this.#readNewLines(container, () => this.#problems.forget(first));
      } catch (error) {
        isComplete &&= isRefusal(error);
        // a 404 does not prove that the pod is gone: a kubelet that has just started knows no pods yet
        if (!signal.aborted && !isNotFound(error)) this.#problems.report(error, first);
      }
      if (isDeleted() || (isComplete && container.source === source)) break;
      await sleep(retryMs, clock, signal).catch(() => {});
    }
    this.#open--;
    container.state = 'idle';
    this.#problems.forget(first);
    if (signal.aborted) return;
    onSource?.(container.source, 'ends');
    const [next] = this.#waiting;
    if (next !== undefined && this.#start(next)) onSource?.(next.source, 'joins');
  }

  /** Reads the rest of the previous run, and then the newest run until its stream ends. */
  async #readNewLines(container: Container, onOpen: () => void): Promise<void> {
    const { source, position, range } = container;
    const { controller, unlink } = linkedAbort([this.#options.signal]);
    const request = { client: this.#options.client, source, position, signal: controller.signal };
    try {
      // open the newest run first: a restart between the two requests then repeats a run, instead of skipping one
      const newest = await openLog({ ...request, range: range ?? this.#sinceStart(), follow: true });
      try {
        await this.#passOn(await openLog({ ...request, range: this.#sinceStart(), follow: false, previous: true }));
      } catch (error) {
        if (!isRefusal(error)) throw error; // otherwise there is no previous run, or its log is gone
      }
      onOpen();
      await this.#passOn(newest);
    } finally {
      // a second `tailLines=0` would skip the lines that were written between the two connections
      if (range?.tailLines === 0) container.range = undefined;
      controller.abort();
      unlink();
    }
  }

  #sinceStart(): LogRange {
    return { sinceSeconds: Math.floor((systemClock.monotonicMs() - this.#beganMs) / 1000) + 1 };
  }

  async #passOn(log: AsyncIterable<LogLine[]>): Promise<void> {
    for await (const lines of log) await this.order.push(lines);
  }
}

/** Yields the new log lines of all pods in `options.scope`, until the signal aborts. `beganMs` is a monotonic time. */
export async function* followPods(
  options: PodLogsOptions,
  positions: ReadonlyMap<LogSource, Position>,
  problems: LogProblems,
  beganMs: number,
): AsyncGenerator<LogLine[], void, void> {
  const { client, scope, signal, clock } = options;
  const { includes = () => true, ...filter } = scope;
  const follower = new Follower(options, problems, beganMs);
  for (const [source, position] of positions) follower.resume(source, position);
  const onOutage = (error: unknown): void =>
    options.onProblem?.(`cannot watch for new pods (${messageOf(error)}); retrying`);
  const informer = new ResourceInformer<Pod>(client.resource(pods), filter, { clock, onOutage });
  const look = (pod: Pod): void => {
    if (includes(pod)) follower.look(pod);
  };
  const deleted = ({ metadata }: Pod): void => follower.forget((uid) => uid === metadata?.uid);
  informer.addHandlers({ added: look, updated: (_, pod) => look(pod), deleted });
  const end = (): void => follower.order.end();
  signal.addEventListener('abort', end, { once: true });
  informer.start();
  // the informer never sees a pod that was deleted while its earlier lines were printed
  const forgetDeleted = (): void => {
    const uids = new Set(informer.lister.list().map(({ metadata }) => metadata?.uid));
    follower.forget((uid) => !uids.has(uid));
  };
  informer.synced().then(forgetDeleted, () => {});
  try {
    yield* follower.order.batches();
  } finally {
    end();
    await informer.stop();
  }
}
