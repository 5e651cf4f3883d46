import pLimit from 'p-limit';
import { usageRanges, type UsageSelection } from '../../api/pods/usage-ranges.ts';
import { linkedAbort } from '../../base/abort.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import { nodes } from '../resources.ts';
import type { KubeClient } from '../types.ts';

/** Samples, oldest first; null where nothing was measured. */
export type UsageValues = readonly (number | null)[];

/** Sums the series point by point. The sum is null where no series has a value. */
export const sumOf = (all: readonly UsageValues[]): UsageValues =>
  (all[0] ?? []).map((_, i) =>
    all.reduce<number | null>((sum, values) => {
      const value = values[i] ?? null;
      return value === null ? sum : (sum ?? 0) + value;
    }, null),
  );

export interface UsageSeries {
  readonly node: string;
  /** in the series of the node itself, `namespace`, `pod` and `container` are '' */
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly cpuCores: UsageValues;
  readonly memoryBytes: UsageValues;
}

interface Answer {
  readonly periodSeconds: number;
  readonly endsAt: string;
  readonly series: readonly Omit<UsageSeries, 'node'>[];
}

export interface UsageHistory {
  /** the seconds between two samples: 15 if the range is `hour`, 300 if it is `day` */
  readonly periodSeconds: number;
  readonly series: readonly UsageSeries[];
  /** nodes that returned no history, because their kubelet is not Kuorum's or did not respond */
  readonly silent: readonly string[];
}

export interface UsageQuery extends Partial<UsageSelection> {
  /** default: all nodes */
  readonly nodes?: readonly string[];
  readonly signal?: AbortSignal;
}

const requestsMax = 16;
/** A paused node must not delay the others' history for long. */
const answerWithinMs = 10_000;

/** Asks the nodes for their containers' resource usage in the last hour or day. Needs permission for `nodes/proxy`. */
export async function usageHistory(client: KubeClient, query: UsageQuery = {}): Promise<UsageHistory> {
  const { range = 'hour', namespace, podPrefix, signal } = query;
  const listed = query.nodes ?? (await client.resource(nodes, { metadataOnly: true }).list({ signal })).items;
  const names = listed.map((node) => (typeof node === 'string' ? node : (node.metadata?.name ?? '')));
  const series: UsageSeries[] = [];
  const silent: string[] = [];
  const parameters = new URLSearchParams({
    range,
    ...(namespace !== undefined && { namespace }),
    ...(podPrefix && { podPrefix }),
  }).toString();
  await pLimit(requestsMax).map(names, async (name) => {
    const path = `/api/v1/nodes/${encodeURIComponent(name)}/proxy/usageHistory?${parameters}`;
    const { controller, unlink } = linkedAbort([signal, timeoutSignal(answerWithinMs)]);
    const answer = await client.request<Answer>('GET', path, undefined, controller.signal).catch(() => undefined);
    unlink();
    if (answer?.series === undefined) silent.push(name);
    else series.push(...answer.series.map((each) => ({ node: name, ...each })));
  });
  return { periodSeconds: usageRanges[range].periodMs / 1000, series, silent: silent.sort() };
}
