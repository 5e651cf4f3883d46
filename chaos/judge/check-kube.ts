import { partitionPoint } from '../../base/partition-point.ts';
import type { Violation } from '../../check/index.ts';
import { Sightings } from '../../check/sightings.ts';
import type { KubeEvent, KubeHistory, KubeRead, KubeWatchLog, KubeWrite } from '../load/kube-history.ts';
import { violation } from './violation.ts';

/** The writes to one object. Its one client sends them in turn, so their numbers and times increase together. */
interface ObjectWrites {
  readonly byNumber: ReadonlyMap<number, KubeWrite>;
  /** the deletions that may have happened */
  readonly deletions: readonly KubeWrite[];
}

const indexed = (writes: readonly KubeWrite[]): ObjectWrites => ({
  byNumber: new Map(writes.map((write) => [write.number, write])),
  deletions: writes.filter(({ kind, outcome }) => kind === 'delete' && outcome !== 'refused'),
});

function writesByObject(writes: readonly KubeWrite[]): Map<string, ObjectWrites> {
  const sorted = writes.toSorted((a, b) => a.number - b.number);
  const objects = Map.groupBy(sorted, ({ object }) => object);
  return new Map([...objects].map(([object, own]) => [object, indexed(own)]));
}

/** Before the read began, a client had seen write number `done` of this object. */
function* readProblems(read: KubeRead, done: number, { byNumber, deletions }: ObjectWrites): Generator<string> {
  const how = read.listed ? 'a list' : 'a read';
  if (read.number !== undefined) {
    const shown = byNumber.get(read.number);
    if (shown === undefined || shown.outcome === 'refused' || shown.kind === 'delete') {
      yield `${how} of ${read.object} shows write ${read.number}, which never happened`;
    } else if (shown.startMs > read.endMs) {
      yield `${how} of ${read.object} shows write ${read.number}, which had not begun`;
    } else if (read.number < done) {
      yield `${how} of ${read.object} shows write ${read.number}, but write ${done} had been acknowledged or seen`;
    }
    return;
  }
  const nextDeletion = deletions[partitionPoint(deletions, ({ number }) => number < done)];
  const mayBeGone = nextDeletion !== undefined && nextDeletion.startMs <= read.endMs;
  if (done > 0 && !mayBeGone)
    yield `${how} does not find ${read.object}, but write ${done} had been acknowledged or seen`;
}

type Answer = KubeWrite | KubeRead | KubeEvent;

const sightingsOf = (answers: readonly Answer[], field: 'number' | 'resourceVersion'): Sightings =>
  new Sightings(answers.map((answer) => ({ time: answer.endMs ?? Infinity, revision: answer[field] ?? 0 })));

/** Checks that no read shows a value that nobody wrote, or is older than an answer or event that came before it. */
function checkReads({ reads, writes, watches }: KubeHistory): Violation[] {
  const objects = writesByObject(writes);
  const acknowledged = writes.filter(({ outcome }) => outcome === 'ok');
  const answers = [...acknowledged, ...reads, ...watches.flatMap(({ events }) => events)];
  const versions = sightingsOf(answers, 'resourceVersion');
  const byObject = Map.groupBy(answers, ({ object }) => object);
  const numbers = new Map([...byObject].map(([object, own]) => [object, sightingsOf(own, 'number')]));
  const found: Violation[] = [];
  const none = indexed([]);
  for (const read of reads) {
    const done = numbers.get(read.object)?.highestBefore(read.startMs)?.revision ?? 0;
    for (const text of readProblems(read, done, objects.get(read.object) ?? none))
      found.push(violation('KubeRead', text));
    const latest = versions.highestBefore(read.startMs)?.revision ?? 0;
    if (!read.listed || read.resourceVersion >= latest) continue;
    const text = `a list has version ${read.resourceVersion}, but a client had seen version ${latest}`;
    found.push(violation('KubeVersion', text));
  }
  return found;
}

/** Checks that each write increases the object's version. */
export function checkVersions(writes: readonly KubeWrite[]): Violation[] {
  const found: Violation[] = [];
  for (const [object, { byNumber }] of writesByObject(writes)) {
    let last = { number: 0, version: 0 };
    for (const { number, resourceVersion: version } of byNumber.values()) {
      if (version === undefined) continue;
      if (version <= last.version) {
        const text = `${object}: write ${number} has version ${version}, but the earlier write ${last.number} has ${last.version}`;
        found.push(violation('KubeVersion', text));
      }
      last = { number, version };
    }
  }
  return found;
}

/** Checks that no increment is lost or done twice. */
export function checkCounters({ increments, counters }: Pick<KubeHistory, 'increments' | 'counters'>): Violation[] {
  const found: Violation[] = [];
  for (const [counter, value] of Object.entries(counters)) {
    const own = increments.filter((increment) => increment.counter === counter);
    const done = own.filter(({ outcome }) => outcome === 'ok');
    const unknown = own.filter(({ outcome }) => outcome === 'unknown').length;
    if (value < done.length || value > done.length + unknown) {
      const text = `${counter} is ${value}, but ${done.length} increments were acknowledged and ${unknown} are unknown`;
      found.push(violation('KubeCounter', text));
    }
    const seen = new Set<number>();
    for (const { to } of done) {
      if (seen.has(to)) found.push(violation('KubeCounter', `${counter}: two increments to ${to} were acknowledged`));
      seen.add(to);
      if (to > value)
        found.push(violation('KubeCounter', `${counter} was incremented to ${to}, but its final value is ${value}`));
    }
  }
  return found;
}

function* watchProblems(log: KubeWatchLog, objects: ReadonlyMap<string, ObjectWrites>): Generator<string> {
  let last = log.startVersion;
  const byObject = new Map<string, KubeEvent[]>();
  for (const event of log.events) {
    const { resourceVersion: version, object } = event;
    if (version <= last) yield `got ${event.type} ${object} with version ${version} after version ${last}`;
    last = Math.max(last, version);
    byObject.getOrInsert(object, []).push(event);
  }
  for (const [object, writes] of objects) yield* objectProblems(log, byObject.get(object) ?? [], writes);
}

/**
 * Checks that each acknowledged write during the watch was delivered exactly once, and that no spurious event was
 * delivered.
 */
function* objectProblems(log: KubeWatchLog, events: readonly KubeEvent[], writes: ObjectWrites): Generator<string> {
  const inGap = (version: number): boolean => log.gaps.some(([from, to]) => version > from && version <= to);
  const eventsByWrite = new Map<number, KubeEvent[]>();
  for (const event of events) if (event.type !== 'DELETED') eventsByWrite.getOrInsert(event.number, []).push(event);
  for (const { object, number, kind, outcome, resourceVersion = 0 } of writes.byNumber.values()) {
    const told = eventsByWrite.get(number) ?? [];
    if (kind === 'delete' || outcome === 'refused') {
      if (told.length > 0) yield `got an event for write ${number} of ${object}, which never happened`;
      continue;
    }
    if (told.length > 1) yield `got ${told.length} events for write ${number} of ${object}`;
    const watched =
      resourceVersion > log.startVersion && resourceVersion <= log.syncedVersion && !inGap(resourceVersion);
    if (outcome !== 'ok' || !watched) continue;
    if (told.length === 0) {
      yield `got no event for write ${number} of ${object}, version ${resourceVersion}`;
    } else if (told[0]!.resourceVersion !== resourceVersion) {
      yield `got write ${number} of ${object} with version ${told[0]!.resourceVersion}, but its response had ${resourceVersion}`;
    }
  }
  yield* deletionProblems(log, events, writes);
}

/**
 * Checks that the event of an acknowledged deletion came after the events of earlier writes, and before those of later
 * writes.
 */
function* deletionProblems(log: KubeWatchLog, events: readonly KubeEvent[], writes: ObjectWrites): Generator<string> {
  if (log.gaps.length > 0) return; // a deletion returns no version, so we cannot tell if its event fell into a gap
  const puts = [...events.keys()].filter((at) => events[at]!.type !== 'DELETED');
  for (const { object, number, outcome } of writes.deletions) {
    const earlierCount = partitionPoint(puts, (at) => events[at]!.number < number);
    const before = puts[earlierCount - 1];
    const after = puts[earlierCount];
    if (outcome !== 'ok' || before === undefined || after === undefined) continue;
    const deleted = after - before - 1;
    if (deleted !== 1) yield `got ${deleted} DELETED events for write ${number} of ${object}`;
  }
}

export function checkKubeWatches({ watches, writes }: Pick<KubeHistory, 'watches' | 'writes'>): Violation[] {
  const objects = writesByObject(writes);
  return watches.flatMap((log) =>
    [...watchProblems(log, objects)].map((text) => violation('KubeWatch', `${log.name} ${text}`)),
  );
}

export const checkKubeHistory = (history: KubeHistory): Violation[] => [
  ...checkReads(history),
  ...checkVersions(history.writes),
  ...checkCounters(history),
  ...checkKubeWatches(history),
];
