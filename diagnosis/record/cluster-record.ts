import { deepEqual } from '../../api/meta/deep-equal.ts';
import type { Labels } from '../../api/meta/labels.ts';
import { isPodFinished } from '../../api/pods/pod-phase.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import { briefOf, type Brief } from '../model/brief.ts';
import { jobKind } from '../model/causes/cluster-view.ts';
import { needsCheck } from '../model/causes/object-causes.ts';
import { isIntended } from '../model/changes.ts';
import { differencesOf } from '../model/differences.ts';
import type { AnyObject, ObjectLink } from '../model/object.ts';
import type { Version } from '../model/rollout.ts';
import { EventNotes } from './event-notes.ts';
import { hideSecrets } from './hide-secrets.ts';
import { NameIndex } from './name-index.ts';
import { pack, packWithDictionary, packTogether, unpack, unpackWithDictionary } from './packed.ts';
import type { Packed, PackedTogether } from './packed.ts';

export const changeAgeMsMax = 3_600_000;
/** The memory limit for the history. It excludes the current state, which takes up to about 1 KB per object. */
export const changeBytesMax = 32 * 1024 * 1024;
const changeBytesEach = 200;

export interface Change {
  readonly id: number;
  atMs: number;
  /** the object's resource version. It breaks ties in `atMs`, which is in whole seconds for imported changes */
  readonly version: number;
  readonly type: 'created' | 'changed' | 'deleted';
  object: Recorded;
  /** true if a user or an external program made the change, not one of the cluster's own components */
  readonly isIntended: boolean;
  /**
   * the version before this change, compressed using the version after it as the dictionary; undefined for a creation
   * or deletion
   */
  before: Packed | undefined;
  /** the changes of the same object before and after this one */
  older: Change | undefined;
  newer: Change | undefined;
}

/** An object of the cluster, or one that was deleted within the last hour. */
export interface Recorded {
  readonly link: ObjectLink;
  /** such as `Deployment` */
  readonly kindName: string;
  owners: readonly string[];
  readonly createdMs: number;
  version: string;
  brief: Brief;
  needsCheck: boolean;
  /** true for a pod that has succeeded or failed */
  isFinished: boolean;
  /** the labels of a pod or of a Job's pod template, so that a selector can be matched without unpacking the object */
  labels: Labels | undefined;
  /** the newest version, or the last one before the deletion */
  newest: Packed | PackedTogether;
  lastChange: Change | undefined;
  isDeleted: boolean;
}

let lastChangeId = 0;
const ownerUidsOf = ({ metadata }: AnyObject): string[] => (metadata?.ownerReferences ?? []).map(({ uid }) => uid);
const bytesOf = ({ before }: Change): number => changeBytesEach + (before?.length ?? 0);

/**
 * Prepends the changes of `past` to the history of `object`. It assumes that the newest version of `past` is the oldest
 * version of `object`.
 */
function joinPast(object: Recorded, past: Recorded): void {
  let text = unpack(object.newest);
  let oldest = object.lastChange;
  for (let change = oldest; change !== undefined; change = change.older) {
    if (change.type === 'created') return;
    if (change.before !== undefined) text = unpackWithDictionary(change.before, text);
    oldest = change;
  }
  const last = past.lastChange;
  if (last?.before !== undefined)
    last.before = packWithDictionary(unpackWithDictionary(last.before, unpack(past.newest)), text);
  if (oldest === undefined) object.lastChange = last;
  else oldest.older = last;
  if (last !== undefined) last.newer = oldest;
  for (let change = last; change !== undefined; change = change.older) {
    change.object = object;
    // the two histories may come from different clocks, so cap the time to keep the changes in order
    change.atMs = Math.min(change.atMs, oldest?.atMs ?? Infinity);
  }
}

/**
 * The cluster's objects, with their versions of the last hour. Each version is stored as a delta to the next newer one,
 * so the oldest changes can be dropped at any time.
 */
export class ClusterRecord {
  readonly events: EventNotes = new EventNotes((uid) => this.#objects.get(uid)?.link);
  readonly names = new NameIndex<Recorded>();
  readonly #clock: Clock;
  readonly #objects = new Map<string, Recorded>();
  readonly #owned = new Map<string, Set<Recorded>>();
  readonly #versions = new Map<string, number>();
  #lastLabels: Labels | undefined;
  readonly #listeners = new Set<() => void>();
  /** the oldest first */
  #changes: Change[] = [];
  /** the number of entries at the start of `#changes` that were dropped */
  #dropped = 0;
  #changeBytes = 0;
  #beginMs: number;

  constructor(clock: Clock = systemClock) {
    this.#clock = clock;
    this.#beginMs = clock.nowMs();
  }

  /** The start of the recorded history. */
  get beginMs(): number {
    return this.#beginMs;
  }
  /** Yields the changes, the newest first. */
  *changes(): Generator<Change, void, void> {
    for (let i = this.#changes.length - 1; i >= this.#dropped; i--) {
      const change = this.#changes[i];
      if (change !== undefined) yield change;
    }
  }
  /** includes objects that are deleted */
  get objects(): ReadonlyMap<string, Recorded> {
    return this.#objects;
  }

  /** Calls `listener` after each change. The listener should be cheap, for example only set a flag. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  named(link: Omit<ObjectLink, 'uid'>): Recorded | undefined {
    return this.names.named(link)[0];
  }

  /** Yields the newest object of each name. */
  *ofKind(kind: string): Iterable<Recorded> {
    for (const [newest] of this.names.ofKind(kind)) if (newest) yield newest;
  }

  ownedBy(uid: string): Recorded[] {
    return [...(this.#owned.get(uid) ?? [])];
  }

  /** Returns the object's chain of owners, nearest first, as far as this record contains them. */
  ownersOf(object: Recorded): Recorded[] {
    const owners: Recorded[] = [];
    while (owners.length < 10) {
      const above = (owners.at(-1) ?? object).owners.map((uid) => this.#objects.get(uid)).find(Boolean);
      // stop at a node: it owns its static pods, but is not their workload
      if (above === undefined || above.link.kind === 'nodes') break;
      owners.push(above);
    }
    return owners;
  }

  rootOf(object: Recorded): Recorded {
    return this.ownersOf(object).at(-1) ?? object;
  }

  /** Returns a number that grows with each change of an object of the kind. */
  versionOf(kind: string): number {
    return this.#versions.get(kind) ?? 0;
  }

  /** Returns the object as it was at `atMs`, by default now; undefined if it did not exist at that time. */
  versionAt(object: Recorded, atMs = Infinity): AnyObject | undefined {
    if (object.isDeleted && (object.lastChange?.atMs ?? 0) <= atMs) return undefined;
    if (object.createdMs > atMs) return undefined;
    let text = unpack(object.newest);
    for (let change = object.lastChange; change !== undefined && change.atMs > atMs; change = change.older) {
      if (change.type === 'created') return undefined;
      if (change.before !== undefined) text = unpackWithDictionary(change.before, text);
    }
    return JSON.parse(text) as AnyObject;
  }

  /** Returns the object's versions, the oldest first. The first one may be older than the recorded history. */
  lifeOf(object: Recorded): Version[] {
    const versions: Version[] = [];
    let text = unpack(object.newest);
    for (let change = object.lastChange; change !== undefined; change = change.older) {
      const { atMs, type, before } = change;
      versions.push({ atMs, object: type === 'deleted' ? undefined : (JSON.parse(text) as AnyObject) });
      if (type === 'created') return versions.reverse();
      if (before !== undefined) text = unpackWithDictionary(before, text);
    }
    versions.push({ atMs: object.createdMs, object: JSON.parse(text) as AnyObject });
    return versions.reverse();
  }

  /** Returns the versions before and after a change. */
  versionsOf(change: Change): { readonly before: AnyObject | undefined; readonly after: AnyObject | undefined } {
    let text = unpack(change.object.newest);
    for (let newer = change.object.lastChange; newer !== undefined && newer !== change; newer = newer.older) {
      if (newer.before !== undefined) text = unpackWithDictionary(newer.before, text);
    }
    const after = JSON.parse(text) as AnyObject;
    if (change.type === 'deleted') return { before: after, after: undefined };
    const before =
      change.before === undefined ? undefined : (JSON.parse(unpackWithDictionary(change.before, text)) as AnyObject);
    return { before, after };
  }

  /** Imports the result of a list request. Its objects may be old, so they are not recorded as newly created. */
  putListed(kind: string, listed: readonly AnyObject[]): void {
    const isKnown = ({ metadata }: AnyObject): boolean => this.#objects.has(metadata?.uid ?? '');
    // objects may be known from an earlier, interrupted list. They may have changed since, so record them as updates
    for (const object of listed.filter(isKnown)) this.put(kind, object);
    const objects = listed.filter((object) => !isKnown(object)).map(hideSecrets);
    const packed = packTogether(objects.map((object) => JSON.stringify(object)));
    for (const [i, object] of objects.entries()) this.#add(kind, object, packed[i] ?? '');
    this.notify();
  }

  /** Records a new version of an object. `atMs` is the time of the change. */
  put(kind: string, whole: AnyObject, atMs = this.#clock.nowMs()): void {
    const object = hideSecrets(whole);
    const { uid = '', resourceVersion = '' } = object.metadata ?? {};
    const known = this.#objects.get(uid);
    if (known?.isDeleted) {
      // a restore brings an object back with its old uid
      known.isDeleted = false;
      this.#register(known);
      this.#note(known, 'created', undefined, known.owners.length === 0, atMs);
    } else if (known?.version === resourceVersion) return;
    const text = JSON.stringify(object);
    if (known === undefined) {
      const added = this.#add(kind, object, pack(text));
      this.#note(added, 'created', undefined, added.owners.length === 0, atMs);
    } else this.#replace(known, object, text, atMs);
    this.notify();
  }

  remove(uid: string, atMs = this.#clock.nowMs()): void {
    const object = this.#objects.get(uid);
    if (object === undefined || object.isDeleted) return;
    object.isDeleted = true;
    this.#versions.set(object.link.kind, this.versionOf(object.link.kind) + 1);
    this.#note(object, 'deleted', undefined, object.owners.length === 0, atMs);
    this.notify();
  }

  /** Records a Kubernetes Event, which may explain an object's state. */
  putEvent(event: AnyObject): void {
    this.events.put(event);
    this.notify();
  }

  /** Notifies the listeners. Callers also use it when data that is not part of this record has changed. */
  notify(): void {
    for (const listener of this.#listeners) listener();
  }

  #add(kind: string, object: AnyObject, newest: Recorded['newest']): Recorded {
    const { metadata } = object;
    const { uid = '', name = '', namespace = '', resourceVersion = '', creationTimestamp = '' } = metadata ?? {};
    const recorded: Recorded = {
      link: { kind, namespace, name, uid },
      kindName: object.kind ?? kind,
      owners: ownerUidsOf(object),
      createdMs: Date.parse(creationTimestamp) || 0,
      version: resourceVersion,
      ...this.#summaryOf(kind, object),
      newest,
      lastChange: undefined,
      isDeleted: false,
    };
    this.#register(recorded);
    return recorded;
  }

  #summaryOf(kind: string, object: AnyObject): Pick<Recorded, 'brief' | 'needsCheck' | 'isFinished' | 'labels'> {
    this.#versions.set(kind, this.versionOf(kind) + 1);
    const pod = (kind === 'pods' ? object : kind === jobKind ? object.spec?.['template'] : undefined) as
      | Pod
      | undefined;
    const labels = pod?.metadata?.labels;
    const isFinished = pod !== undefined && isPodFinished(pod);
    // reuse the previous labels object if it is equal. That saves memory, because a workload's pods are listed together
    if (!deepEqual(labels, this.#lastLabels)) this.#lastLabels = labels;
    return { brief: briefOf(object), needsCheck: needsCheck(object), isFinished, labels: this.#lastLabels };
  }

  #register(recorded: Recorded): void {
    const { link, owners } = recorded;
    this.#objects.set(link.uid, recorded);
    this.names.add(recorded);
    this.#setOwners(recorded, owners);
  }

  #setOwners(recorded: Recorded, owners: readonly string[]): void {
    for (const former of recorded.owners.filter((uid) => !owners.includes(uid))) {
      const owned = this.#owned.get(former);
      owned?.delete(recorded);
      if (owned?.size === 0) this.#owned.delete(former);
    }
    recorded.owners = owners;
    for (const owner of owners) this.#owned.getOrInsertComputed(owner, () => new Set()).add(recorded);
  }

  /** Imports older history from `past`, which covers the time before this record's objects were first listed. */
  addPast(past: ClusterRecord): void {
    for (const object of past.#objects.values()) {
      const known = this.#objects.get(object.link.uid);
      if (object.lastChange === undefined) continue;
      if (known !== undefined) joinPast(known, object);
      else if (object.isDeleted) this.#register(object);
    }
    const added = past.#changes
      .slice(past.#dropped)
      .filter(({ object }) => this.#objects.get(object.link.uid) === object);
    this.#changes = [...this.#changes.slice(this.#dropped), ...added].sort(
      (a, b) => a.atMs - b.atMs || a.version - b.version,
    );
    this.#dropped = 0;
    this.#changeBytes += added.reduce((sum, change) => sum + bytesOf(change), 0);
    this.#beginMs = Math.min(this.#beginMs, past.#beginMs);
    this.#dropOld(this.#clock.nowMs());
    this.notify();
  }

  #replace(known: Recorded, object: AnyObject, text: string, atMs: number): void {
    const old = unpack(known.newest);
    known.version = object.metadata?.resourceVersion ?? '';
    known.newest = pack(text);
    this.#setOwners(known, ownerUidsOf(object));
    Object.assign(known, this.#summaryOf(known.link.kind, object));
    // do not format the values, because only the paths matter here
    const differences = differencesOf(JSON.parse(old) as AnyObject, object, () => '');
    if (differences.length > 0) {
      const isOwnedPod = known.link.kind === 'pods' && known.owners.length > 0;
      this.#note(known, 'changed', packWithDictionary(old, text), isIntended(differences, isOwnedPod), atMs);
      return;
    }
    // A heartbeat-only update is not recorded as a change, but it replaces the newest version. That version is the
    // compression dictionary for the last change's `before`, so compress `before` again.
    const last = known.lastChange;
    if (last?.before !== undefined) last.before = packWithDictionary(unpackWithDictionary(last.before, old), text);
  }

  #note(object: Recorded, type: Change['type'], before: Packed | undefined, isWanted: boolean, atMs: number): void {
    const older = object.lastChange;
    const id = ++lastChangeId;
    // the changes of an object stay in order, even if clocks differ
    const time = Math.max(atMs, older?.atMs ?? 0);
    const version = Number(object.version);
    const links = { older, newer: undefined };
    const change: Change = { id, atMs: time, version, type, object, isIntended: isWanted, before, ...links };
    if (older !== undefined) older.newer = change;
    object.lastChange = change;
    // kinds are read concurrently, so their changes may arrive out of order
    let place = this.#changes.length;
    while (place > this.#dropped && (this.#changes[place - 1]?.atMs ?? 0) > time) place--;
    if (place === this.#changes.length) this.#changes.push(change);
    else this.#changes.splice(place, 0, change);
    this.#beginMs = Math.min(this.#beginMs, time);
    this.#changeBytes += bytesOf(change);
    this.#dropOld(this.#clock.nowMs());
  }

  #dropOld(nowMs: number): void {
    for (;;) {
      const oldest = this.#changes[this.#dropped];
      if (oldest === undefined) break;
      if (oldest.atMs > nowMs - changeAgeMsMax && this.#changeBytes <= changeBytesMax) break;
      this.#dropped++;
      this.#changeBytes -= bytesOf(oldest);
      this.#beginMs = oldest.atMs;
      this.#unlink(oldest);
    }
    if (this.#dropped * 2 <= this.#changes.length) return;
    this.#changes = this.#changes.slice(this.#dropped);
    this.#dropped = 0;
  }

  /** Forgets a change. It must be the oldest change of its object. */
  #unlink({ object, newer }: Change): void {
    if (newer !== undefined) newer.older = undefined;
    else object.lastChange = undefined;
    if (object.isDeleted && object.lastChange === undefined) this.#forget(object);
  }

  #forget(recorded: Recorded): void {
    this.#objects.delete(recorded.link.uid);
    this.names.delete(recorded);
    this.#setOwners(recorded, []);
  }
}
