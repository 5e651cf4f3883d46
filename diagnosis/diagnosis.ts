import pLimit from 'p-limit';
import { matcherOfSelector, matcherOfSet, type LabelMatcher } from '../api/meta/labels.ts';
import type { Pod, Service } from '../api/types/core-v1.ts';
import type { NetworkPolicy } from '../api/types/networking-v1.ts';
import { timeoutSignal } from '../base/time/timeout.ts';
import { pods, resourcePath } from '../client/resources.ts';
import type { StalledLoop } from '../client/stalled-loop.ts';
import type { KubeClient } from '../client/types.ts';
import { isGuess, unknownId, type Cause, type EventNote } from './model/causes/cause.ts';
import { eventUidOf } from './model/causes/cluster-view.ts';
import { policyKind } from './model/causes/network-policies.ts';
import { fieldInTemplate, withMistake } from './model/evidence.ts';
import { excerptOfLog, readLinesMax } from './model/mistakes/log-excerpt.ts';
import type { ObjectLink } from './model/object.ts';
import { isFault, type Problem } from './model/problems.ts';
import { haltedNodeProblems, listProblems, withStalls } from './model/replica-problems.ts';
import type { HaltedNodes } from './model/replicas.ts';
import { inspectContainer } from './inspect-container.ts';
import { ProblemFinder } from './problem-finder.ts';
import type { ClusterRecord } from './record/cluster-record.ts';
import { podsOwnedBy } from './record/pods-below.ts';
import { RecordView } from './record/record-view.ts';
import type { Reading } from './read-cluster.ts';

const logLinesMax = 10;
const logBytesMax = 262_144;
const logsAtOnceMax = 4;
/** The timeout for reading a log, so that an unresponsive node does not delay the report. */
const logTimeoutMs = 5000;
const severities = { bad: 'broken', wait: 'warning', good: 'note' } as const;

export interface Named {
  /** such as `Deployment` */
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

/** A problem with its evidence. `kuorum why -o json` prints these fields. */
export interface Finding extends Named {
  readonly severity: (typeof severities)[keyof typeof severities];
  /** the text printed after the object's name, such as `cannot start: its image does not exist` */
  readonly what: string;
  readonly why: string;
  readonly advice: string;
  /** the path of the object's field that the user should check */
  readonly field?: string;
  /** RFC 3339 */
  readonly since: string;
  readonly isCauseKnown: boolean;
  /** true if the advice is not proven */
  readonly isGuess: boolean;
  readonly affected: readonly Named[];
  /** the events of the first affected object, oldest first */
  readonly events: readonly EventNote[];
  readonly log?: { readonly pod: string; readonly container: string; readonly lines: readonly string[] };
}

export interface Diagnosis {
  readonly problems: readonly Finding[];
  /** states that are probably intended, and settings that look wrong but cause no visible failure */
  readonly notes: readonly Finding[];
  /** the number of objects in the namespace, or in the cluster */
  readonly objects: number;
  /** if the user asked about one object, the number of unrelated problems in its namespace or in the cluster */
  readonly otherProblems: number;
}

export interface Scope {
  /** '' for all */
  readonly namespace: string;
  /** if set, only problems that concern the object with this uid are reported */
  readonly uid?: string;
  /** additional problems that the API does not show, such as those of control plane replicas */
  readonly more?: readonly Problem[];
  /** nodes whose process does not run */
  readonly halted?: readonly HaltedNodes[];
  readonly stalled?: readonly StalledLoop[];
}

/** Returns the last lines of a container's log. Throws if it cannot be read. */
export async function lastLines(
  client: KubeClient,
  pod: ObjectLink,
  { container, previous }: NonNullable<Cause['log']>,
  count = logLinesMax,
): Promise<string[]> {
  const query = new URLSearchParams({
    container,
    previous: String(previous),
    tailLines: String(count),
    limitBytes: String(logBytesMax),
  });
  const path = `${resourcePath(pods, pod.namespace, pod.name, 'log')}?${query.toString()}`;
  const text = await client.request<unknown>('GET', path, undefined, timeoutSignal(logTimeoutMs), '*/*');
  // `limitBytes` cuts off the newest lines, which matter most
  if (count > 1 && typeof text === 'string' && Buffer.byteLength(text) >= logBytesMax)
    return lastLines(client, pod, { container, previous }, Math.ceil(count / 4));
  return (typeof text === 'string' ? text : JSON.stringify(text ?? '')).split('\n').filter(Boolean);
}

function named(record: ClusterRecord, { kind, namespace, name, uid }: ObjectLink): Named {
  return { kind: record.objects.get(uid)?.kindName ?? kind, namespace, name };
}

async function findingOf(
  client: KubeClient,
  { record, knows }: Omit<Reading, 'unread'>,
  problem: Problem,
  nowMs: number,
): Promise<Finding> {
  const { subject, since, broken } = problem;
  const [first = subject] = broken;
  const { log } = problem.cause;
  const cluster = new RecordView(record, knows, nowMs);
  const pod = first.kind === 'pods' ? cluster.get<Pod>('pods', first.namespace, first.name) : undefined;
  const read = log === undefined ? [] : await lastLines(client, first, log, readLinesMax).catch(() => []);
  const inspection = pod && (await inspectContainer(client, cluster, pod, problem.cause, read));
  const { lines = read, mistake, hide = (text: string) => text } = inspection ?? {};
  const cause = withMistake(problem.cause, mistake);
  const top = record.objects.get(subject.uid);
  const isOwn = first.uid === subject.uid;
  const field = isOwn
    ? cause.field
    : first.kind === 'pods'
      ? fieldInTemplate(top && record.versionAt(top), cause.field)
      : undefined;
  return {
    ...named(record, subject),
    severity: severities[cause.level],
    what: cause.what,
    why: hide(cause.why),
    advice: cause.advice,
    field,
    since,
    isCauseKnown: cause.id !== unknownId && cause.isVague !== true,
    isGuess: isGuess(cause.advice),
    affected: broken.map((link) => named(record, link)),
    events: record.events
      .about(eventUidOf(pod) ?? first.uid)
      .map((event) => ({ ...event, message: hide(event.message) })),
    log: log && { pod: first.name, container: log.container, lines: excerptOfLog(lines, logLinesMax) },
  };
}

/** Returns the pod selector of a Service or NetworkPolicy. */
function podSelectorOf(kind: string, object: unknown): LabelMatcher | undefined {
  if (kind === policyKind) return matcherOfSelector((object as NetworkPolicy | undefined)?.spec?.podSelector ?? {});
  const selector = kind === 'services' ? (object as Service | undefined)?.spec?.selector : undefined;
  return selector && matcherOfSet(selector);
}

/**
 * True if `link` is one of these: the object with `uid`, one of its dependents, a Service or NetworkPolicy that selects
 * its pods, or an object with the same name, such as its autoscaler.
 */
function concerns(record: ClusterRecord, uid: string, link: ObjectLink): boolean {
  const target = record.objects.get(uid);
  const other = record.objects.get(link.uid);
  if (target === undefined || other === undefined) return false;
  if ([other, ...record.ownersOf(other)].includes(target)) return true;
  if (link.namespace === '' || link.namespace !== target.link.namespace) return false;
  if (link.name === target.link.name) return true;
  const selector = podSelectorOf(link.kind, record.versionAt(other));
  return selector !== undefined && podsOwnedBy(record, target.link).some(({ labels }) => selector.matches(labels));
}

/** Returns the same problems that the dashboard shows, with their evidence. */
export async function diagnose(
  client: KubeClient,
  { record, knows, unread }: Reading,
  scope: Scope,
  nowMs: number,
): Promise<Diagnosis> {
  const { namespace, uid, more = [], halted = [], stalled = [] } = scope;
  const { problems, objects } = await new ProblemFinder(record, knows).find(namespace, nowMs);
  const unlisted = unread
    .filter(({ reason }) => namespace === '' && !stalled.some(({ why }) => why.includes(reason)))
    .flatMap(({ kind, reason }) => listProblems(kind, reason));
  const here = [
    ...more,
    ...unlisted,
    ...haltedNodeProblems(halted, record, problems),
    ...withStalls(stalled, problems),
  ];
  const chosen =
    uid === undefined ? here : here.filter(({ broken }) => broken.some((link) => concerns(record, uid, link)));
  const findings = await pLimit(logsAtOnceMax).map(chosen, (problem) =>
    findingOf(client, { record, knows }, problem, nowMs),
  );
  return {
    problems: findings.filter(({ severity }) => severity !== 'note'),
    notes: findings.filter(({ severity }) => severity === 'note'),
    objects,
    otherProblems: here.filter(isFault).length - chosen.filter(isFault).length,
  };
}
