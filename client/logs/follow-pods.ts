import type { Pod } from '../../api/types/core-v1.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { isNotFound } from '../api-errors.ts';
import { ResourceInformer } from '../informer.ts';
import { pods } from '../resources.ts';
import { containerLog, Position } from './container-log.ts';
import { LiveOrder } from './live-order.ts';
import type { LogProblems } from './log-problems.ts';
import { sourcesMaxDefault, type PodLogsOptions } from './pod-logs-options.ts';
import { sourcesOfPod, type PodSources } from './sources-of-pod.ts';
import type { LogLine, LogSource } from './types.ts';

/** the delay before reconnecting to a log stream */
const retryMs = 1000;

const keyOf = ({ podUid, container, containerId }: LogSource): string => `${podUid}/${container}/${containerId}`;
const nameOf = ({ namespace, pod, container }: LogSource): string => `${namespace}/${pod}/${container}`;

export interface NewSource {
  readonly source: LogSource;
  readonly previous: boolean;
}

/**
 * Returns a pod's log sources that are not in `known`. For a container that we have seen before, this includes its
 * previous run, which may have begun and ended between two updates of the pod.
 */
export function newSources({ current, previous }: PodSources, known: ReadonlyMap<string, boolean>): NewSource[] {
  const hasSeen = ({ podUid, container }: LogSource): boolean =>
    [...known.keys()].some((key) => key.startsWith(`${podUid}/${container}/`));
  const isReplaced = (source: LogSource): boolean => !current.some((each) => keyOf(each) === keyOf(source));
  const earlier = previous.filter((source) => hasSeen(source) && isReplaced(source));
  return [
    ...earlier.map((source) => ({ source, previous: true })),
    ...current.map((source) => ({ source, previous: false })),
  ].filter(({ source }) => !known.has(keyOf(source)));
}

class Follower {
  readonly order: LiveOrder;
  readonly #options: PodLogsOptions;
  readonly #problems: LogProblems;
  /** each log that we have started to read, and whether its container still runs, as far as we know */
  readonly #known = new Map<string, boolean>();
  /** the newest run of each container, by `nameOf`. A reopened log stream always reads the newest run */
  readonly #newest = new Map<string, LogSource>();
  /** the key of each container's previous run, by `nameOf` */
  readonly #previous = new Map<string, string>();
  /** how far reopened streams have read, by `nameOf`. They may have read a run before the status showed it */
  readonly #resumedTo = new Map<string, Position>();
  #open = 0;
  #isFull = false;

  constructor(options: PodLogsOptions, problems: LogProblems) {
    this.#problems = problems;
    this.#options = options;
    this.order = new LiveOrder(options.clock ?? systemClock);
  }

  /** Starts to follow a log. If the log was already read in part, `position` says where to continue. */
  begin(source: LogSource, previous: boolean, position?: Position): void {
    this.#known.set(keyOf(source), source.isRunning);
    if (!previous) this.#newest.set(nameOf(source), source);
    if (position !== undefined && !source.isRunning) return this.#problems.forget(source); // the log has no further lines
    const { onSource, onProblem, sourcesMax = sourcesMaxDefault } = this.#options;
    if (this.#open >= sourcesMax) {
      if (!this.#isFull) onProblem?.(`more than ${sourcesMax} containers match; the logs of the rest are not shown`);
      this.#isFull = true;
      return;
    }
    if (position === undefined) onSource?.(source, 'joins');
    this.#open++;
    void this.#read(source, previous, position).finally(() => {
      this.#open--;
      this.#problems.forget(source);
      if (!this.#options.signal.aborted) onSource?.(source, 'ends');
    });
  }

  look(pod: Pod): void {
    const sources = sourcesOfPod(pod, this.#options.containers);
    for (const source of sources.previous) this.#previous.set(nameOf(source), keyOf(source));
    for (const { source, previous } of newSources(sources, this.#known)) this.begin(source, previous);
    for (const source of sources.current) this.#known.set(keyOf(source), source.isRunning);
  }

  forget({ metadata }: Pod): void {
    for (const key of this.#known.keys()) if (key.startsWith(`${metadata?.uid}/`)) this.#known.delete(key);
    for (const [name, { podUid }] of this.#newest) {
      if (podUid !== metadata?.uid) continue;
      for (const map of [this.#newest, this.#previous, this.#resumedTo]) map.delete(name);
    }
  }

  async #read(source: LogSource, previous: boolean, from: Position | undefined): Promise<void> {
    const { client, signal, range = {}, clock } = this.#options;
    const name = nameOf(source);
    const position = from ?? this.#resumedTo.get(name)?.copy() ?? new Position();
    const request = { client, source, range: from ? range : {}, position, follow: !previous, previous, signal };
    const isReplaced = (): boolean => this.#newest.get(name) !== source;
    const restOfPrevious = (position: Position) =>
      containerLog({ ...request, position, follow: false, previous: true });
    /** `position` also counts the lines that we have dropped */
    let passedOn = position.copy();
    const passOn = async (log: AsyncIterable<LogLine[]>, isReopened: boolean): Promise<void> => {
      for await (const lines of log) {
        // the container has restarted, so the reopened stream may belong to the new run
        if (isReopened && isReplaced()) return;
        passedOn = position.copy();
        if (isReopened) this.#resumedTo.set(name, passedOn);
        await this.order.push(lines);
      }
    };
    let isReopened = false;
    // A stream ends when the container exits, but also if the connection breaks or the log file is replaced. The server
    // does not say which happened. So keep reconnecting, and read one last time after the container has exited.
    for (let wasRunning = true; wasRunning && !signal.aborted;) {
      wasRunning = !previous && this.#known.get(keyOf(source)) === true;
      try {
        // our run may have become the previous one. The request fails if there is no such run, or its log is gone
        if (isReopened && !position.isAtStart) await passOn(restOfPrevious(position), true).catch(() => {});
        await passOn(containerLog({ ...request, onOpen: () => this.#problems.forget(source) }), isReopened);
      } catch (error) {
        // a 404 does not prove that the pod is gone: a kubelet that has just started knows no pods yet
        if (!signal.aborted && !isNotFound(error)) this.#problems.report(error, source);
      }
      if (wasRunning) await sleep(retryMs, clock, signal).catch(() => {});
      if (isReplaced()) break;
      isReopened = true;
    }
    if (previous || signal.aborted || !isReplaced() || this.#previous.get(name) !== keyOf(source)) return;
    const rest = passedOn.copy();
    rest.openedAtMs = position.openedAtMs;
    await passOn(restOfPrevious(rest), false).catch((error: unknown) => this.#problems.report(error, source));
  }
}

/** Yields the new log lines of all pods in `options.scope`, until the signal aborts. */
export async function* followPods(
  options: PodLogsOptions,
  positions: ReadonlyMap<LogSource, Position>,
  problems: LogProblems,
): AsyncGenerator<LogLine[], void, void> {
  const { client, scope, signal, clock } = options;
  const { includes = () => true, ...filter } = scope;
  const follower = new Follower(options, problems);
  for (const [source, position] of positions) follower.begin(source, false, position);
  const informer = new ResourceInformer<Pod>(client.resource(pods), filter, clock && { clock });
  const look = (pod: Pod): void => {
    if (includes(pod)) follower.look(pod);
  };
  informer.addHandlers({ added: look, updated: (_, pod) => look(pod), deleted: (pod) => follower.forget(pod) });
  const end = (): void => follower.order.end();
  signal.addEventListener('abort', end, { once: true });
  informer.start();
  // the informer never sees a pod that was deleted while its earlier lines were printed
  const forgetDeleted = (): void => {
    const uids = new Set(informer.lister.list().map(({ metadata }) => metadata?.uid));
    for (const { podUid } of positions.keys()) if (!uids.has(podUid)) follower.forget({ metadata: { uid: podUid } });
  };
  informer.synced().then(forgetDeleted, () => {});
  try {
    yield* follower.order.batches();
  } finally {
    end();
    await informer.stop();
  }
}
