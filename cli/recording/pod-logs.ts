import pLimit from 'p-limit';
import { allContainerStatuses } from '../../api/pods/containers.ts';
import { isReady } from '../../api/meta/conditions.ts';
import type { ContainerStatus, Pod } from '../../api/types/core-v1.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import { deletedPodLogs } from '../../client/logs/deleted-pods.ts';
import { pods, resourcePath } from '../../client/resources.ts';
import { keyOf, type KubeClient } from '../../client/types.ts';
import type { RecordedFile } from './recording-file.ts';
import { unlessAborted } from '../../base/abort.ts';

/** Limits on a recording's container logs. Unready pods get priority, and succeeded ones come last. */
const podsMax = 200;
const deletedPodsMax = 20;
const containerBytesMax = 256 * 1024;
/** With its timestamp, a line has at least 32 bytes, so more lines than this never fit. */
const tailLines = containerBytesMax / 32;
const concurrency = 8;
/** The timeout for reading a log, because a node that is gone never responds. */
const timeoutMs = 5_000;
/** The timeout for listing the pods, because an API server without a store makes requests wait. */
const listTimeoutMs = 20_000;

interface WantedLog {
  readonly path: string;
  readonly url: string;
}

/** The path of a container's log in a recording. */
export const logPath = (namespace: string, pod: string, container: string, isPrevious: boolean): string =>
  `pods/${namespace}/${pod}/${container}${isPrevious ? '.previous' : ''}.log`;

const hasRun = ({ state, lastState }: ContainerStatus): boolean =>
  (state?.running ?? state?.terminated ?? lastState?.terminated) !== undefined;

/** Lists the logs to fetch: one for each container that has run, plus the previous log if it has restarted. */
export function logsOf({ metadata, status }: Pod): WantedLog[] {
  const { namespace = '', name = '' } = metadata ?? {};
  const containers = allContainerStatuses({ status });
  return containers.filter(hasRun).flatMap(({ name: container, lastState }) =>
    (lastState?.terminated === undefined ? [false] : [false, true]).map((isPrevious) => {
      const query = new URLSearchParams({
        container,
        timestamps: 'true',
        previous: String(isPrevious),
        tailLines: String(tailLines),
      });
      return {
        path: logPath(namespace, name, container, isPrevious),
        url: `${resourcePath(pods, namespace, name, 'log')}?${query.toString()}`,
      };
    }),
  );
}

const rankOf = (pod: Pod): number => (pod.status?.phase === 'Succeeded' ? 2 : Number(isReady(pod)));

export const wantedLogs = (all: readonly Pod[]): WantedLog[] =>
  all
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map(logsOf)
    .filter((logs) => logs.length > 0)
    .slice(0, podsMax)
    .flat();

/** Returns at most the last `bytesMax` bytes, starting at a line boundary. */
export function lastPart(text: Buffer, bytesMax: number): Buffer {
  if (text.length <= bytesMax) return text;
  const part = text.subarray(text.length - bytesMax);
  return part.subarray(part.indexOf(0x0a) + 1);
}

/** Lists the deleted pods whose logs a recording has, in JSON. Older versions open only files named `.log`. */
export const deletedPodsPath = 'logs/deleted-pods.log';

/** Reads the logs of the pods that were deleted last, such as a failed Job's. Skips names that a newer pod has. */
async function deletedLogs(
  client: KubeClient,
  existing: readonly Pod[],
  onProblem: () => void,
): Promise<RecordedFile[]> {
  const signal = timeoutSignal(listTimeoutMs);
  const all = await deletedPodLogs(client, {}, { tailLines }, signal, {}, onProblem);
  const newestFirst = [...new Set(all.map(({ pod }) => pod))].sort((a, b) =>
    b.deletedAt.localeCompare(a.deletedAt, 'en'),
  );
  const byName = Map.groupBy([...existing, ...newestFirst], keyOf);
  const items = newestFirst.filter((pod) => byName.get(keyOf(pod))![0] === pod).slice(0, deletedPodsMax);
  const wanted = all.filter(({ pod }) => items.includes(pod));
  const files = await pLimit(concurrency).map(wanted, async ({ source: { namespace, pod, container }, lines }) => {
    let content: Buffer = Buffer.alloc(0);
    try {
      for await (const batch of lines) {
        const text = batch.map((line) => `${line.time} ${line.text}\n`).join('');
        content = lastPart(Buffer.concat([content, Buffer.from(text)]), containerBytesMax);
      }
    } catch {
      onProblem();
    }
    return { path: logPath(namespace, pod, container, false), content };
  });
  return items.length === 0
    ? []
    : [{ path: deletedPodsPath, content: Buffer.from(JSON.stringify({ items })) }, ...files];
}

/** Reads the tails of all containers' logs. `isComplete` is false if a node did not serve some. */
export async function podLogs(client: KubeClient): Promise<{ files: RecordedFile[]; isComplete: boolean }> {
  const { items } = await unlessAborted(client.resource(pods).list(), timeoutSignal(listTimeoutMs));
  let isComplete = true;
  const onProblem = (): void => void (isComplete = false);
  const deleted = deletedLogs(client, items, onProblem).catch(onProblem);
  const files = await pLimit(concurrency).map(wantedLogs(items), async ({ path, url }) => {
    const text = await client.request<unknown>('GET', url, undefined, timeoutSignal(timeoutMs)).catch(onProblem);
    return typeof text !== 'string' || text === ''
      ? []
      : [{ path, content: lastPart(Buffer.from(text), containerBytesMax) }];
  });
  const all = [...files.flat(), ...((await deleted) ?? [])];
  return { files: all, isComplete };
}
