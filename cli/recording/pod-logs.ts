import pLimit from 'p-limit';
import { allContainerStatuses } from '../../api/pods/containers.ts';
import { isReady } from '../../api/meta/conditions.ts';
import type { ContainerStatus, Pod } from '../../api/types/core-v1.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import { pods, resourcePath } from '../../client/resources.ts';
import type { KubeClient } from '../../client/types.ts';
import type { RecordedFile } from './recording-file.ts';
import { unlessAborted } from '../../base/abort.ts';

/** Limits on a recording's container logs. Unready pods get priority, and succeeded ones come last. */
const podsMax = 200;
const containerBytesMax = 256 * 1024;
/** With its timestamp, a line has at least 32 bytes, so more lines than this never fit. */
const tailLines = String(containerBytesMax / 32);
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
      const query = new URLSearchParams({ container, timestamps: 'true', previous: String(isPrevious), tailLines });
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

/** Reads the tails of all containers' logs. Those that cannot be read are left out. */
export async function podLogs(client: KubeClient): Promise<RecordedFile[]> {
  const { items } = await unlessAborted(client.resource(pods).list(), timeoutSignal(listTimeoutMs));
  const files = await pLimit(concurrency).map(wantedLogs(items), async ({ path, url }) => {
    const text = await client.request<unknown>('GET', url, undefined, timeoutSignal(timeoutMs)).catch(() => undefined);
    return typeof text !== 'string' || text === ''
      ? []
      : [{ path, content: lastPart(Buffer.from(text), containerBytesMax) }];
  });
  return files.flat();
}
