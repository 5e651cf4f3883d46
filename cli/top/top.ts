import { decodeMetricsList, quantityIn } from '../../client/usage/resource-metrics.ts';
import { print, notice } from '../../base/print.ts';
import { usageRanges } from '../../api/pods/usage-ranges.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { isForbidden } from '../../client/api-errors.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import type { KubeClient } from '../../client/types.ts';
import { usageHistory } from '../../client/usage/usage-history.ts';
import { clusterOf, refusedAdvice, type KubeAccess } from '../choice/kube-access.ts';
import { alignColumns } from '../../base/text/align-columns.ts';
import { colors } from '../colors.ts';
import { wantsJson } from '../wants-json.ts';
import { lastOf, sparkLine, usageRows, type CurrentUsage, type UsageRow } from './usage-rows.ts';

export interface TopFlags extends KubeAccess {
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  readonly day?: boolean;
  readonly output?: string;
}

const graphWidth = 30;
const quantity = (value: unknown): number => Number(quantityIn(value ?? 0).nano) / 1e9;

/** Queries metrics.k8s.io, which works with any cluster but has only the current usage, no history. */
async function currentUsage(client: KubeClient, of: 'nodes' | 'pods', namespace?: string): Promise<CurrentUsage[]> {
  const place = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  const path = `/apis/metrics.k8s.io/v1beta1${of === 'pods' ? place : ''}/${of}`;
  const answer = await client.request('GET', path);
  return decodeMetricsList(answer).map(({ metadata, usage, containers = [] }) => {
    const parts = usage ? [usage] : containers.map((container) => container.usage);
    const sum = (field: string): number => parts.reduce((total, part) => total + quantity(part?.[field]), 0);
    return {
      namespace: metadata?.namespace ?? '',
      name: metadata?.name ?? '',
      cpuCores: sum('cpu'),
      memoryBytes: sum('memory'),
    };
  });
}

const cpuText = (cores: number | undefined): string => (cores === undefined ? '-' : `${Math.round(cores * 1000)}m`);
const memoryText = (bytes: number | undefined): string =>
  bytes === undefined ? '-' : `${Math.round(bytes / 2 ** 20)}Mi`;
const highest = (values: readonly (number | null)[]): number => Math.max(...values.map((value) => value ?? 0));

function table(rows: readonly UsageRow[], kind: string, flags: TopFlags): string {
  const range = flags.day ? 'LAST DAY' : 'LAST HOUR';
  const showsNamespace = flags.allNamespaces === true && kind === 'POD';
  const head = [...(showsNamespace ? ['NAMESPACE'] : []), kind, 'CPU', 'MAX', 'MEMORY', 'MAX', `CPU, ${range}`];
  const lines = rows.map(({ namespace, name, cpuCores, memoryBytes }) => [
    ...(showsNamespace ? [namespace] : []),
    name,
    cpuText(lastOf(cpuCores)),
    cpuText(highest(cpuCores)),
    memoryText(lastOf(memoryBytes)),
    memoryText(highest(memoryBytes)),
    cpuCores.length > 1 ? sparkLine(cpuCores, graphWidth) : '',
  ]);
  const [title, ...body] = alignColumns([head, ...lines], 3);
  return [colors.bold(title), ...body].join('\n');
}

/** Prints the resource usage of nodes or pods: now, and over the last hour or day. */
export async function top(what: string, flags: TopFlags): Promise<void> {
  const of = /^no(des?)?$/.test(what) ? 'nodes' : /^po(ds?)?$/.test(what) ? 'pods' : undefined;
  if (of === undefined) throw new UserError(`use \`kuorum top pods\` or \`kuorum top nodes\`, not "${what}"`);
  const isJson = wantsJson(flags.output);
  const { config, namespace: own } = clusterOf(flags);
  const namespace = flags.allNamespaces ? undefined : (flags.namespace ?? own);
  const client = createKubeClient({ ...config, userAgent: 'kuorum-top' });
  try {
    const range = flags.day ? 'day' : 'hour';
    const query = { range, namespace: of === 'nodes' ? '' : namespace } as const;
    const answer = await usageHistory(client, query).catch((error: unknown) => {
      // the history needs permission to list nodes. Without that, fall back to the current usage
      if (!isForbidden(error)) throw error;
    });
    const history = answer ?? { periodSeconds: usageRanges[range].periodMs / 1000, series: [] };
    // also fetch the current usage, because some pods have no history, such as simulated pods beside real containers
    const present = await currentUsage(client, of, namespace).catch((error: unknown) => {
      const isHistoryComplete = answer?.silent.length === 0;
      if (!isHistoryComplete && usageRows(history, [], of).length === 0) throw error;
      return [];
    });
    const rows = usageRows(history, present, of);
    if (isJson) print(JSON.stringify({ periodSeconds: history.periodSeconds, rows }));
    else if (rows.length > 0) print(table(rows, of === 'nodes' ? 'NODE' : 'POD', flags));
    else notice('no usage data yet; nodes measure usage every 15 s, and a replay has none');
  } catch (error) {
    if (error instanceof UserError) throw error;
    throw new UserError(`cannot read the resource usage: ${messageOf(error)}${refusedAdvice(error)}`, 1, {
      cause: error,
    });
  } finally {
    await client.close();
  }
}
