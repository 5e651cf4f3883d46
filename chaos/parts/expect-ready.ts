import { allContainerStatuses } from '../../api/pods/containers.ts';
import { isReady, conditionOf } from '../../api/meta/conditions.ts';
import { matcherOfSelector } from '../../api/meta/labels.ts';
import type { DaemonSet, Deployment } from '../../api/types/apps-v1.ts';
import type { Event, Pod } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { counted } from '../../base/text/counted.ts';
import { ifFound } from '../../client/api-errors.ts';
import { InformerFactory } from '../../client/informer.ts';
import { daemonSets, deployments, events, pods, statefulSets } from '../../client/resources.ts';
import { checkOf } from '../report/run-result.ts';
import type { Part, Run } from '../run.ts';
import { workloadPattern, type ReadyExpectation } from '../scenario/scenario.ts';
import { secondsText, until } from '../waits.ts';
import { judgeSpans, type BadSpan } from './judge-spans.ts';

const startMs = 120_000;
const statesMax = 3;
const workloads = { deployment: deployments, statefulset: statefulSets, daemonset: daemonSets };

const counts = (pod: Pod): boolean => isReady(pod) && pod.metadata?.deletionTimestamp === undefined;

function stateOf({ metadata, spec, status }: Pod): string {
  const containers = allContainerStatuses({ status });
  const waiting = containers.map(({ state }) => state?.waiting?.reason).find(Boolean);
  const unscheduled = conditionOf({ status }, 'PodScheduled')?.message;
  const state = waiting ?? unscheduled ?? (status?.phase === 'Running' ? 'running, but not ready' : status?.phase);
  const where = spec?.nodeName ? ` on ${spec.nodeName}` : '';
  return `${metadata?.name}${where}: ${metadata?.deletionTimestamp === undefined ? state : 'being deleted'}`;
}

const notReadyIn = (all: readonly Pod[]): string[] =>
  all
    .filter((pod) => !counts(pod))
    .slice(0, statesMax)
    .map(stateOf);

/** Returns the latest warnings about the unready or terminating pods, and about the owners of all the pods. */
async function warningsAbout({ client }: Run, namespace: string, all: readonly Pod[]): Promise<string[]> {
  const uids = new Set(
    all
      .flatMap((pod) => [...(counts(pod) ? [] : [pod.metadata]), ...(pod.metadata?.ownerReferences ?? [])])
      .map((each) => each?.uid),
  );
  const { items } = await client.resource<Event>(events).list({ namespace, fieldSelector: 'type=Warning' });
  const timeOf = ({ lastTimestamp, eventTime }: Event): string => lastTimestamp ?? eventTime ?? '';
  const latest = items
    .filter(({ involvedObject }) => uids.has(involvedObject?.uid))
    .toSorted((a, b) => timeOf(a).localeCompare(timeOf(b)))
    .map(({ involvedObject: about, reason, message }) => {
      const cause = `${about?.kind?.toLowerCase()}/${about?.name}: ${reason}`;
      return [cause, `${cause}: ${message}`] as const;
    });
  return [...new Map(latest).values()].slice(-statesMax);
}

/** Returns the label selector of the expected pods, and how many of them must be ready. */
async function podsOf({ client }: Run, { ready, namespace, atLeast }: Omit<ReadyExpectation, 'place' | 'withinMs'>) {
  const [, kind, name = ''] = workloadPattern.exec(ready) ?? [];
  if (kind === undefined) return { labelSelector: ready, wanted: atLeast ?? 1 };
  const resource = client.resource<Deployment & DaemonSet>(workloads[kind as keyof typeof workloads]);
  let workload = await ifFound(resource.get(name, namespace));
  if (workload === undefined) throw new Error(`there is no ${ready} in the namespace ${namespace}`);
  // a DaemonSet has a desired size only once its controller has seen it
  const isSeen = async () => (workload = await resource.get(name, namespace)).status?.observedGeneration !== undefined;
  if (kind === 'daemonset') await until(isSeen, startMs);
  const size = workload.spec?.replicas ?? workload.status?.desiredNumberScheduled ?? 0;
  if (atLeast !== undefined && atLeast > size)
    throw new Error(`atLeast is ${atLeast}, but ${ready} has ${counted(size, 'pod')}`);
  return { labelSelector: matcherOfSelector(workload.spec?.selector).toString(), wanted: atLeast ?? size };
}

/** Waits until enough pods are ready. On a timeout, throws an error that describes the unready pods. */
export async function untilReady(run: Run, expected: Parameters<typeof podsOf>[1]): ReturnType<typeof podsOf> {
  const { labelSelector, wanted } = await podsOf(run, expected);
  const { ready, namespace } = expected;
  let all: Pod[] = [];
  const areReady = async (): Promise<boolean> => {
    all = (await run.client.resource(pods).list({ namespace, labelSelector })).items;
    return all.filter(counts).length >= wanted;
  };
  if (!(await areReady())) run.progress(`waiting for ${counted(wanted, 'ready pod')} of ${ready}`);
  if (await until(areReady, startMs)) return { labelSelector, wanted };
  const warnings = await warningsAbout(run, namespace, all);
  const states = [...notReadyIn(all), ...warnings].join('; ') || `no other pods match in the namespace ${namespace}`;
  const few = `${ready} has only ${all.filter(counts).length} of ${wanted} pods ready`;
  throw new Error(`${few} after ${secondsText(startMs)}, without any fault: ${states}`);
}

/** Watches the pods, and records each period in which too few of them are ready. */
export async function expectReady(run: Run, expected: ReadyExpectation): Promise<Part> {
  const { ready, namespace, withinMs, place } = expected;
  const { labelSelector, wanted } = await untilReady(run, expected);
  if (wanted === 0) throw new Error(`${ready} has 0 pods, so there is nothing to check`);
  const factory = new InformerFactory(run.client);
  const informer = factory.informer<Pod>(pods, { namespace, labelSelector });
  factory.start();
  await factory.synced();
  /** the periods with too few ready pods, by the monotonic clock; the last one may have no end yet */
  const dips: { fromMs: number; toMs?: number; fewest: number; states: string[] }[] = [];
  const openDip = () => (dips.at(-1)?.toMs === undefined ? dips.at(-1) : undefined);
  const first = informer.lister.list(); // kept so that `finish` knows the pods' owners even if all pods are gone
  const note = (): void => {
    const all = informer.lister.list();
    const count = all.filter(counts).length;
    if (count < wanted && !openDip()) dips.push({ fromMs: systemClock.monotonicMs(), fewest: count, states: [] });
    const dip = openDip();
    if (dip === undefined) return;
    if (count >= wanted) dip.toMs = systemClock.monotonicMs();
    else Object.assign(dip, { fewest: Math.min(dip.fewest, count), states: notReadyIn(all) });
  };
  informer.addHandlers({ added: note, updated: note, deleted: note });
  const finish: Part['finish'] = async (faults) => {
    await until(() => systemClock.monotonicMs() - (openDip()?.fromMs ?? -Infinity) > withinMs, Infinity);
    const seen = [...first, ...informer.lister.list()];
    openDip()?.states.push(...(await warningsAbout(run, namespace, seen).catch(() => [])));
    const spans = dips.map(({ fromMs, toMs, fewest, states }): BadSpan => ({
      what: `too few pods were ready (${fewest} instead of ${wanted})`,
      fromMs: fromMs - run.zeroMs,
      toMs: (toMs ?? systemClock.monotonicMs()) - run.zeroMs,
      isOpen: toMs === undefined,
      detail: states.join('\n  '),
    }));
    const { problems, longestMs } = judgeSpans(spans, faults, withinMs);
    const size = counted(wanted, 'pod');
    const goal = withinMs === 0 ? `keeps ${size} ready` : `has ${size} ready again within ${secondsText(withinMs)}`;
    const measured = longestMs > 0 ? `it took at most ${secondsText(longestMs)}` : undefined;
    return { ...checkOf(`${ready} ${goal}`, problems), place, measured };
  };
  return { finish, close: () => factory.stop() };
}
