import { messageOf } from '../api-errors.ts';
import { ApiError } from '../types.ts';
import type { PodLogsOptions } from './pod-logs-options.ts';
import type { LogSource } from './types.ts';

/** True if a server has answered that it cannot serve this log. False if a connection failed, so a retry may help. */
export const isRefusal = (error: unknown): boolean =>
  error instanceof ApiError && error.code !== 0 && !error.message.includes('/containerLogs/');

/** Names the server that a failed request did not reach. Undefined if the error concerns only this log. */
function unreachedServer(error: unknown, { node }: LogSource): string | undefined {
  if (!(error instanceof ApiError) || isRefusal(error)) return undefined;
  return error.code === 0 ? 'the API server' : `the node ${node}`;
}

/** Reports each problem once, however many logs and retries fail because of it. */
export class LogProblems {
  readonly #options: PodLogsOptions;
  /** the problems of each log since it was last opened */
  readonly #failing = new Map<LogSource, Set<string>>();

  constructor(options: PodLogsOptions) {
    this.#options = options;
  }

  report(error: unknown, source: LogSource): void {
    const { onProblem, follow } = this.#options;
    const message = messageOf(error);
    const server = unreachedServer(error, source);
    // a refused certificate is news during an outage: another cluster may have taken the port
    const key = server
      ? `${server} ${message.includes('certificate')}`
      : `${source.podUid}/${source.container}: ${message}`;
    const isKnown = [...this.#failing.values()].some((keys) => keys.has(key));
    this.#failing.set(source, new Set(this.#failing.get(source)).add(key));
    if (isKnown) return;
    if (server === undefined) return onProblem?.(message, source);
    // keep only the root cause, which the message names last, after the request and any proxies
    const cause = message.replace(/ \([^()]*\)$/, '').replace(/^.*: (\d{3} )?/s, '');
    onProblem?.(`cannot read logs from ${server} (${cause})${follow ? '; retrying' : ''}`);
  }

  has(source: LogSource): boolean {
    return this.#failing.has(source);
  }

  forget(source: LogSource): void {
    this.#failing.delete(source);
  }
}
