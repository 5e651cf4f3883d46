import { rfc3339 } from '../../base/clock.ts';
import type { KubeClient } from '../types.ts';
import { readLines } from './read-lines.ts';
import type { LogLine, LogRange, LogSource } from './types.ts';

const sameTimeTextsMax = 1000;

/** Remembers which lines of a log have been read, so that reading can continue on a new connection. */
export class Position {
  #lastMs = -Infinity;
  /** the first texts at `#lastMs`. A count would not do, because two runs of a container can share that time */
  #lastTexts: string[] = [];
  /** the number of further lines at that time */
  #further = 0;

  get isAtStart(): boolean {
    return this.#lastMs === -Infinity;
  }

  /** The time of the last line read, in whole seconds, which is the resolution of the server's `sinceTime`. */
  get sinceTime(): string {
    return rfc3339(this.#lastMs);
  }

  record(lines: readonly LogLine[]): void {
    for (const { atMs, text } of lines) {
      if (atMs > this.#lastMs) {
        this.#lastMs = atMs;
        this.#lastTexts = [];
        this.#further = 0;
      }
      if (atMs < this.#lastMs) continue;
      if (this.#lastTexts.length < sameTimeTextsMax) this.#lastTexts.push(text);
      else this.#further++;
    }
  }

  /**
   * Returns a filter that drops the lines that we have already read. Apply it to a response that begins at `sinceTime`.
   */
  filter(): (line: LogLine) => boolean {
    const lastMs = this.#lastMs;
    const known = Map.groupBy(this.#lastTexts, (text) => text);
    const total = this.#lastTexts.length + this.#further;
    let dropped = 0;
    return ({ atMs, text }) => {
      if (atMs !== lastMs) return atMs > lastMs;
      const isKnown = dropped < sameTimeTextsMax ? known.get(text)?.pop() !== undefined : dropped < total;
      if (isKnown) dropped++;
      return !isKnown;
    };
  }
}

export interface ContainerLogRequest {
  readonly client: KubeClient;
  readonly source: LogSource;
  /** applies only while `position` is at the start */
  readonly range: LogRange;
  readonly position: Position;
  readonly follow: boolean;
  /** reads the container's previous run */
  readonly previous?: boolean;
  readonly signal: AbortSignal;
}

function pathOf({ source, range, position, follow, previous }: ContainerLogRequest): string {
  const query = new URLSearchParams({ container: source.container, timestamps: 'true' });
  if (follow) query.set('follow', 'true');
  if (previous) query.set('previous', 'true');
  if (!position.isAtStart) query.set('sinceTime', position.sinceTime);
  else {
    if (range.tailLines !== undefined) query.set('tailLines', `${range.tailLines}`);
    if (range.sinceSeconds !== undefined) query.set('sinceSeconds', `${range.sinceSeconds}`);
  }
  const [namespace, pod] = [source.namespace, source.pod].map(encodeURIComponent);
  return `/api/v1/namespaces/${namespace}/pods/${pod}/log?${query.toString()}`;
}

async function* unreadLines(
  chunks: AsyncIterable<Uint8Array>,
  { source, position }: ContainerLogRequest,
): AsyncGenerator<LogLine[], void, void> {
  const isNew = position.isAtStart ? undefined : position.filter();
  for await (const all of readLines(chunks, source)) {
    const lines = isNew === undefined ? all : all.filter(isNew);
    position.record(lines);
    if (lines.length > 0) yield lines;
  }
}

/** Opens a container's log at `position`. Reading the result advances the position. Throws an ApiError. */
export async function openLog(request: ContainerLogRequest): Promise<AsyncGenerator<LogLine[], void, void>> {
  const { client, signal } = request;
  if (client.stream === undefined) throw new Error('this client cannot read logs');
  return unreadLines(await client.stream(pathOf(request), signal), request);
}

/** Like `openLog`, but sends the request when the first lines are read. */
export async function* containerLog(request: ContainerLogRequest): AsyncGenerator<LogLine[], void, void> {
  yield* await openLog(request);
}
