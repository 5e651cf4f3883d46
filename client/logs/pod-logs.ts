import type { Pod } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { isForbidden } from '../api-errors.ts';
import { pods } from '../resources.ts';
import type { KubeClient } from '../types.ts';
import { containerLog, Position } from './container-log.ts';
import { deletedPodLogs } from './deleted-pods.ts';
import { followPods } from './follow-pods.ts';
import { LogProblems } from './log-problems.ts';
import { mergeByTime } from './merge-by-time.ts';
import type { PodScope } from './pod-scope.ts';
import { sourcesOfPod } from './sources-of-pod.ts';
import { sourcesMaxDefault, type PodLogsOptions } from './pod-logs-options.ts';
import type { LogLine, LogSource } from './types.ts';

const pageItems = 500;

/** Thrown if the selected pods have more container logs than can be read at the same time. */
export class TooManyLogsError extends Error {
  override name = 'TooManyLogsError';
}

/** Lists the pods that `scope` selects. Throws an ApiError. */
export async function podsIn(client: KubeClient, scope: PodScope, signal?: AbortSignal): Promise<Pod[]> {
  const { includes = () => true, ...filter } = scope;
  const found: Pod[] = [];
  let token: string | undefined;
  do {
    const page = await client.resource(pods).list({ ...filter, limit: pageItems, continue: token, signal });
    found.push(...page.items.filter(includes));
    token = page.metadata.continue;
  } while (token);
  return found;
}

/**
 * Yields the log lines of all pods that `scope` selects, merged by time, in batches. Throws a TooManyLogsError, or an
 * ApiError if the pods cannot be listed. A log that cannot be read is reported to `onProblem`.
 */
export async function* podLogs(options: PodLogsOptions): AsyncGenerator<LogLine[], void, void> {
  const { client, scope, signal, range = {}, follow = false, previous = false } = options;
  const beganMs = systemClock.monotonicMs();
  const found = (await podsIn(client, scope, signal)).map((pod) => sourcesOfPod(pod, options.containers));
  const sources = found.flatMap((each) => (previous ? each.previous : each.current));
  const sourcesMax = options.sourcesMax ?? sourcesMaxDefault;
  if (sources.length > sourcesMax) {
    throw new TooManyLogsError(`${sources.length} containers match, but only ${sourcesMax} can be read at once`);
  }
  const positions = new Map(sources.map((source) => [source, new Position()]));
  // `--tail 0 -f`: nothing but new lines
  const skipsHistory = follow && range.tailLines === 0;
  const problems = new LogProblems(options);
  async function* read(source: LogSource, lines: AsyncIterable<LogLine[]> | []): AsyncGenerator<LogLine[], void, void> {
    try {
      yield* lines;
    } catch (error) {
      if (!signal.aborted) problems.report(error, source);
    }
  }
  const history = [...positions].map(([source, position]) => {
    options.onSource?.(source, 'found');
    const request = { client, source, range, position, follow: false, previous, signal };
    return read(source, skipsHistory ? [] : containerLog(request));
  });
  if (options.deleted ?? (sources.length === 0 && !follow)) {
    const deleted = await deletedPodLogs(client, scope, range, signal, options.containers, options.onProblem).catch(
      (error: unknown) => {
        // this lookup needs permission to list nodes. Report a 403 only if the user explicitly asked for deleted pods
        if (isForbidden(error) && options.deleted !== true) return [];
        throw error;
      },
    );
    for (const { source, lines } of deleted) {
      options.onSource?.(source, 'deleted');
      history.push(read(source, lines));
    }
  }
  yield* mergeByTime(history);
  if (!follow || signal.aborted) return;
  if (sources.length === 0) options.onWaiting?.();
  yield* followPods(options, positions, problems, beganMs);
}
