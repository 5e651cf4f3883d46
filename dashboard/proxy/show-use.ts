import { decodeMetrics, decodeMetricsList, quantityIn } from '../../client/usage/resource-metrics.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { Slices } from '../../base/time/slices.ts';
import { isForbidden, isNotFound } from '../../client/api-errors.ts';
import { ApiError } from '../../client/types.ts';
import { sumOf, usageHistory } from '../../client/usage/usage-history.ts';
import type { ObjectRef } from '../model/drafts.ts';
import type { UseRequest, UseView } from '../model/use.ts';
import type { ApiAccess } from './api-access.ts';
import type { Handler } from './exchange.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { unpack } from '../../diagnosis/record/packed.ts';
import { podsOwnedBy } from '../../diagnosis/record/pods-below.ts';

const root = '/apis/metrics.k8s.io/v1beta1';
/** The polling period. It matches how often kubelets measure usage. */
const periodMs = 15_000;
const samplesMax = 240;

type Usage = Readonly<Record<string, unknown>>;

const numberOf = (quantity: unknown): number => Number(quantityIn(quantity).nano) / 1e9;
const sum = (usages: readonly Usage[], resource: string): number =>
  usages.reduce((total, usage) => total + numberOf(usage[resource] ?? '0'), 0);

async function usagesNow(api: ApiAccess, record: ClusterRecord, of: ObjectRef): Promise<readonly Usage[]> {
  if (of.kind === 'nodes') {
    const path = `${root}/nodes/${encodeURIComponent(of.name)}`;
    return [decodeMetrics(await api.client.request('GET', path)).usage ?? {}];
  }
  const names = new Set(podsOwnedBy(record, of).map(({ link }) => link.name));
  const path = `${root}/namespaces/${encodeURIComponent(of.namespace)}/pods`;
  return decodeMetricsList(await api.client.request('GET', path))
    .filter(({ metadata }) => names.has(metadata?.name ?? ''))
    .flatMap(({ containers = [] }) => containers.map(({ usage = {} }) => usage));
}

/** Returns the current usage; an empty list if the metrics API is missing, forbidden or unavailable. */
async function presentUse(api: ApiAccess, record: ClusterRecord, of: ObjectRef): Promise<readonly Usage[]> {
  try {
    return await usagesNow(api, record, of);
  } catch (error) {
    const isMissing = isNotFound(error) || isForbidden(error) || (error instanceof ApiError && error.code === 503);
    if (isMissing) return [];
    throw error;
  }
}

function withPresent(view: UseView, usages: readonly Usage[]): UseView {
  if (usages.length === 0) return view;
  return {
    cpuMillis: [...view.cpuMillis, Math.round(1000 * sum(usages, 'cpu'))].slice(-samplesMax),
    memoryBytes: [...view.memoryBytes, sum(usages, 'memory')].slice(-samplesMax),
    isHistory: false,
  };
}

/** Returns the common prefix of a workload's pod names. Filtering by it excludes most other pods. */
function commonPrefix([first = '', ...others]: readonly string[]): string {
  let length = first.length;
  for (const name of others) while (!name.startsWith(first.slice(0, length))) length--;
  return first.slice(0, length);
}

/** Fetches the usage history from the nodes. Returns undefined if they keep none. */
async function historyOf(api: ApiAccess, record: ClusterRecord, of: UseRequest): Promise<UseView | undefined> {
  const isNode = of.kind === 'nodes';
  const pods = isNode ? [] : podsOwnedBy(record, of, true);
  const nodeNames = new Set<string>();
  const slices = new Slices();
  for (const pod of pods) {
    nodeNames.add((JSON.parse(unpack(pod.newest)) as Pod).spec?.nodeName ?? '');
    if (slices.isOver) await slices.next();
  }
  const names = new Set(pods.map(({ link }) => link.name));
  const { series } = await usageHistory(api.client, {
    range: of.range,
    namespace: of.namespace,
    podPrefix: commonPrefix([...names]),
    nodes: isNode ? [of.name] : [...nodeNames].filter(Boolean),
  });
  const own = series.filter(({ pod }) => (isNode ? pod === '' : names.has(pod)));
  const cpuCores = sumOf(own.map((each) => each.cpuCores));
  if (cpuCores.every((value) => value === null)) return undefined;
  return {
    cpuMillis: cpuCores.map((value) => value && Math.round(1000 * value)),
    memoryBytes: sumOf(own.map((each) => each.memoryBytes)),
    isHistory: true,
  };
}

/** Sends CPU and memory usage while the view is open. Many clusters have no metrics, which is not an error. */
export const showUse =
  (api: ApiAccess, record: ClusterRecord): Handler<'use'> =>
  async (of, { signal, send }) => {
    let seen: UseView = { cpuMillis: [], memoryBytes: [], isHistory: false };
    while (!signal.aborted) {
      const history = await historyOf(api, record, of).catch(() => undefined);
      if (history === undefined) seen = withPresent(seen, await presentUse(api, record, of));
      await send(history ?? seen);
      await sleep(periodMs, systemClock, signal).catch(() => {});
    }
  };
