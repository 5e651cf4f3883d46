import { dayMs } from '../../base/clock.ts';
import { isDate } from '../../api/meta/time.ts';
import { parseGroupVersion } from '../../api/schema/schema.ts';
import type { ManagedFieldsEntry } from '../../api/types/meta-v1.ts';
import { isEncrypted } from '../../apiserver/storage/encryption/value-ciphers.ts';
import { objectIn } from '../../base/json-object.ts';
import type { KubeObject } from '../../client/types.ts';
import type { BackupFile } from '../../store/etcd/backup/backup-file.ts';
import { printable } from '../../base/readable-log.ts';
import { UserError } from '../../base/user-error.ts';
import { fieldChanges } from './field-changes.ts';

/** One write to an object. */
export interface ObjectChange {
  readonly revision: number;
  /** the latest timestamp seen in any object so far, because the store records no times; '' if there was none yet */
  readonly time: string;
  readonly verb: 'created' | 'changed' | 'deleted' | 'was there';
  readonly object: KubeObject;
  readonly before: KubeObject | undefined;
  /** the field manager that made the change, as named in managedFields */
  readonly by: string | undefined;
}

interface Timed {
  readonly spec?: { readonly renewTime?: string };
}

const timeText = ({ manager, operation, subresource, time }: ManagedFieldsEntry): string =>
  [manager, operation, subresource, time].join(' ');

/**
 * Returns the field manager that made a change. Its entry in managedFields has a new time or, within the same second,
 * different fields. Returns undefined if a manager wrote the same fields twice in a second.
 */
function authorOf(before: KubeObject | undefined, after: KubeObject): string | undefined {
  const [old, now] = [before, after].map((object) => object?.metadata?.managedFields ?? []);
  const differing = (textOf: (entry: ManagedFieldsEntry) => string): ManagedFieldsEntry | undefined => {
    const known = new Set(old!.map(textOf));
    return now!.findLast((entry) => !known.has(textOf(entry)));
  };
  return (differing(timeText) ?? differing((entry) => JSON.stringify(entry)))?.manager;
}

function timesOf(object: KubeObject & Timed): number[] {
  const written = (object.metadata?.managedFields ?? []).map(({ time }) => time);
  return [...written, object.metadata?.creationTimestamp, object.spec?.renewTime]
    .map((time) => Date.parse(time ?? ''))
    .filter((time) => !Number.isNaN(time));
}

/** Returns undefined for a value that is not a Kubernetes object, because other programs may use the store, too. */
function parsed(value: Uint8Array): KubeObject | undefined {
  const object = objectIn(Buffer.from(value).toString()) as KubeObject | undefined;
  return typeof object?.kind === 'string' ? object : undefined;
}

export function hasEncryptedValues(backup: BackupFile): boolean {
  for (const { tombstone, kv } of backup.records()) if (!tombstone && isEncrypted(kv.value)) return true;
  return false;
}

/** Yields all changes of objects in order, beginning with the state after the store's last compaction. */
export function* changesIn(backup: BackupFile): Generator<ObjectChange> {
  const states = new Map<string, KubeObject>();
  const compacted = backup.compactRevision();
  let latest = 0;
  for (const { main: revision, tombstone, kv } of backup.records()) {
    const key = Buffer.from(kv.key).toString();
    const before = states.get(key);
    const now = tombstone ? undefined : parsed(kv.value);
    const object = now ?? before;
    if (object === undefined) continue;
    if (now === undefined) states.delete(key);
    else states.set(key, now);
    latest = Math.max(latest, ...timesOf(object));
    const time = latest === 0 ? '' : new Date(latest).toISOString();
    const began = revision <= compacted ? 'was there' : 'created';
    const verb = now === undefined ? 'deleted' : before === undefined ? began : 'changed';
    yield { revision, time, verb, object, before, by: now && authorOf(before, now) };
  }
}

/** True if `target` names the object, as in `deployment/web`, `deployments.apps/web` or `shop/deployment/web`. */
export function isNamed({ apiVersion = '', kind = '', metadata }: KubeObject, target: string): boolean {
  const [name = '', what = '', namespace] = target.split('/').reverse();
  const [wanted = '', ...rest] = what.toLowerCase().split('.');
  const { group, version } = parseGroupVersion(apiVersion);
  // as in kubectl, a version may precede the group, and the start of the group is enough
  const isInGroup = (each: string): boolean => `${each}.`.startsWith(`${rest.join('.')}.`);
  if (rest.length > 0 && ![group, `${version}.${group}`].some(isInGroup)) return false;
  const called = kind.toLowerCase();
  const plurals = [called, `${called}s`, `${called}es`, `${called.slice(0, -1)}ies`];
  return (
    metadata?.name === name && plurals.includes(wanted) && (namespace === undefined || metadata.namespace === namespace)
  );
}

/** The default history omits these kinds, because their objects change all the time or exist in every cluster. */
const noisyKinds = new Set(['Lease', 'Event', 'APIService', 'ServiceCIDR', 'IPAddress']);
const systemNamespaces = new Set(['kube-system', 'kube-public', 'kube-node-lease']);
/** True for objects that the cluster maintains for itself. A custom resource may have the same kind or name. */
function isSystemObject({ apiVersion = '', kind = '', metadata }: KubeObject): boolean {
  const { namespace = '', name } = metadata ?? {};
  if (systemNamespaces.has(namespace)) return true;
  const { group } = parseGroupVersion(apiVersion);
  if (group !== '' && !group.endsWith('.k8s.io')) return false;
  return noisyKinds.has(kind) || name === 'kube-root-ca.crt' || (namespace === 'default' && name === 'kubernetes');
}
const isHeartbeat = (line: string): boolean => line.includes('.lastHeartbeatTime: ');
/** A date with a time, or a Unix timestamp in any unit from seconds to nanoseconds. */
const timeValue = String.raw`"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d[^"]*|(1[7-9]|2[01])\d{8}(\d{3}){0,3}(\.\d+)?)"`;
const newTimeInAnnotation = new RegExp(String.raw`^metadata\.annotations\..*: ${timeValue} → ${timeValue}$`);
function changesOnlyTimes(before: KubeObject, after: KubeObject): boolean {
  const lines = shownChanges(before, after);
  return lines.length > 0 && lines.every((line) => newTimeInAnnotation.test(line));
}
const isNoise = ({ object, object: { kind }, before, verb, by }: ObjectChange): boolean =>
  verb === 'was there' ||
  isSystemObject(object) ||
  (verb === 'created' && by === 'kube-apiserver') ||
  (verb === 'changed' && changesOnlyTimes(before!, object)) ||
  (verb === 'changed' && kind === 'Node' && shownChanges(before!, object).every(isHeartbeat));
const fieldsMax = 20;
const pathsMax = 2;
const hiddenFields = ['resourceVersion', 'managedFields', 'generation'];

function withoutNoise({ metadata, ...rest }: KubeObject): object {
  const shown = Object.entries(metadata ?? {}).filter(([field]) => !hiddenFields.includes(field));
  return { metadata: Object.fromEntries(shown), ...rest };
}

const shownChanges = (before: KubeObject, after: KubeObject): string[] =>
  fieldChanges(withoutNoise(before), withoutNoise(after));

/** The width of a line's revision, with the spaces around it. */
const revisionWidth = 10;

interface TimeColumn {
  readonly width: number;
  text(time: string): string;
}
const clockColumn: TimeColumn = { width: 8, text: (time) => time.slice(11, 19) };
const datedColumn: TimeColumn = { width: 20, text: (time) => time.replace(/\.\d+Z$/, 'Z') };
const indentOf = ({ width }: TimeColumn): string => ' '.repeat(width + revisionWidth);

/** A change's revision and verb, with its time rounded down to a second. */
type DatedChange = Pick<ObjectChange, 'revision' | 'verb'> & { readonly atMs: number };

const wholeSecond = (ms: number): number => Math.floor(ms / 1000) * 1000;

/** Returns the changes that have a time. Their times never decrease. */
const datedChanges = (changes: Iterable<ObjectChange>): DatedChange[] =>
  Array.from(changes, ({ revision, verb, time }) => ({ revision, verb, atMs: wholeSecond(Date.parse(time)) })).filter(
    ({ atMs }) => !Number.isNaN(atMs),
  );

/** True if a time of day can occur twice between the first and the last change. */
const spansDay = (dated: readonly DatedChange[]): boolean =>
  dated.length > 0 && dated.at(-1)!.atMs - dated[0]!.atMs >= dayMs;

/**
 * Returns a line such as `04:37:10  318  Deployment shop/web changed by kubectl: spec.replicas`. With `isDetailed`, the
 * fields and their values follow on the next lines.
 */
function changeText(
  { revision, time, verb, object, before, by }: ObjectChange,
  isDetailed: boolean,
  column: TimeColumn,
): string {
  const { kind, metadata } = object;
  const name = `${metadata?.namespace ? `${metadata.namespace}/` : ''}${metadata?.name}`;
  const actor = by === undefined || verb === 'was there' ? '' : ` by ${by}`;
  // the write that removes the last finalizer is stored as a deletion
  const finalizers = (verb === 'deleted' && metadata?.finalizers?.join(', ')) || '';
  const what = `${kind} ${name} ${verb}${actor}${finalizers && `, on the removal of ${finalizers} from its finalizers`}`;
  const line = `${column.text(time).padEnd(column.width)}  ${String(revision).padStart(6)}  ${printable(what)}`;
  if (verb !== 'changed' || before === undefined) return line;
  const fields = shownChanges(before, object).map(printable);
  if (!isDetailed) {
    const relevant = fields.filter((field) => !newTimeInAnnotation.test(field));
    const paths = relevant.slice(0, pathsMax).map((field) => field.slice(0, field.indexOf(': ')));
    return paths.length === 0 ? line : `${line}: ${paths.join(', ')}${relevant.length > pathsMax ? ', …' : ''}`;
  }
  const more = fields.length > fieldsMax ? [`… and ${fields.length - fieldsMax} more fields`] : [];
  return [line, ...[...fields.slice(0, fieldsMax), ...more].map((field) => `${indentOf(column)}${field}`)].join('\n');
}

/**
 * Yields the history of `target` with field values or, without a target, of all objects without field values. `marks`
 * has two kinds of lines: `318 fault: crash` adds a message after the change at that revision, and `320 by the
 * operator` names the author of a deletion. Times have a date if the recording spans a day or more.
 */
export function* historyText(backup: BackupFile, target?: string, marks = ''): Generator<string> {
  const column = spansDay(datedChanges(changesIn(backup))) ? datedColumn : clockColumn;
  const waiting = [...marks.matchAll(/^(\d+) (?!by )(.+)$/gm)];
  const authors = new Map(
    [...marks.matchAll(/^(\d+) by (.+)$/gm)].map(([, revision, name]) => [Number(revision), name]),
  );
  function* marksBefore(revision: number): Generator<string> {
    while (Number(waiting[0]?.[1]) < revision) yield `${indentOf(column)}--- ${waiting.shift()![2]}`;
  }
  let isFound = target === undefined;
  for (const change of changesIn(backup)) {
    if (target === undefined ? isNoise(change) : !isNamed(change.object, target)) continue;
    isFound = true;
    yield* marksBefore(change.revision);
    yield changeText({ ...change, by: authors.get(change.revision) ?? change.by }, target !== undefined, column);
  }
  if (isFound) yield* marksBefore(Infinity);
}

/**
 * Returns the revision for `--at`. The value is a revision, or a time such as `04:37:10` or `2026-01-02T04:37:10Z`,
 * which selects the last change up to that time. A time without a zone is in UTC. Undefined if the value is neither, or
 * is earlier than all changes. Throws a UserError if a time needs a date. If the value is later than all changes,
 * `onLate` gets the time of the last one.
 */
export function revisionAt(
  changes: Iterable<ObjectChange>,
  moment: string,
  onLate?: (lastMs: number) => void,
): number | undefined {
  if (/^\d+$/.test(moment)) {
    const last = datedChanges(changes).at(-1);
    if (last !== undefined && Number(moment) > last.revision) onLate?.(last.atMs);
    return Number(moment);
  }
  const isClock = /^\d\d:\d\d:\d\d$/.test(moment);
  const givenMs = Date.parse(/^\d{4}-\d\d-\d\d[T ][\d:.]+$/.test(moment) ? `${moment}Z` : moment);
  const day = /^\d{4}-\d\d-\d\d/.exec(moment)?.[0];
  if (!isClock && (Number.isNaN(givenMs) || (day !== undefined && !isDate(day)))) return undefined;
  const dated = datedChanges(changes);
  if (dated.length === 0) return undefined;
  const untilMs = isClock ? onRecordedDay(moment, dated) : givenMs;
  const lastMs = dated.at(-1)!.atMs;
  if (untilMs > lastMs) onLate?.(lastMs);
  return dated.findLast(({ atMs }) => atMs <= untilMs)?.revision;
}

const dayOf = ({ atMs }: DatedChange): string => new Date(atMs).toISOString().slice(0, 10);

/**
 * Converts a time of day to a timestamp on the day of the newest change. Uses the previous day instead if the
 * recording had already begun at that time on the previous day.
 */
function onRecordedDay(clock: string, dated: readonly DatedChange[]): number {
  // if the changes span a day, ignore those before the last compaction: `--at` cannot select them anyway
  const compacted = dated.findLastIndex(({ verb }) => verb === 'was there');
  const kept = spansDay(dated) ? dated.slice(Math.max(0, compacted)) : dated;
  const first = kept[0]!;
  const newest = kept.at(-1)!;
  if (spansDay(kept)) {
    throw new UserError(
      `--at ${clock} needs a date, because the recording runs from ${dayOf(first)} to ${dayOf(newest)}. Write it as in ${dayOf(first)}T${clock}Z, or give a revision; \`--history\` lists both`,
    );
  }
  const sameDayMs = Date.parse(`${dayOf(newest)}T${clock}Z`);
  return sameDayMs - dayMs >= first.atMs ? sameDayMs - dayMs : sameDayMs;
}
