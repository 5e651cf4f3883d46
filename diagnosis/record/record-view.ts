import type { LabelMatcher } from '../../api/meta/labels.ts';
import { isPodActive } from '../../api/pods/pod-phase.ts';
import { claimNamesOf } from '../../api/pods/pod-references.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { EventNote } from '../model/causes/cause.ts';
import { listOf, nameOf, namespaceOf, eventUidOf, uidOf } from '../model/causes/cluster-view.ts';
import type { ClusterView, WithMetadata } from '../model/causes/cluster-view.ts';
import { byLink, type AnyObject, type ObjectLink } from '../model/object.ts';
import type { ClusterRecord, Recorded } from './cluster-record.ts';
import { namedAt, objectsAt } from './past.ts';

/** Says whether the ClusterRecord has all objects of a kind in a namespace; '' means all namespaces. */
export type HasAllObjects = (kind: string, namespace: string) => boolean;

/**
 * A cache of objects decoded from the ClusterRecord. Views of the same moment share this cache; otherwise the diagnosis
 * of each pending pod would decode all nodes again.
 */
export type Unpacked = Map<string, unknown>;

/** A read-only view of the cluster's recorded objects at one moment, for the functions that diagnose problems. */
export class RecordView implements ClusterView {
  /** what was read through this view: kinds of objects, and the uids of objects whose events were read */
  readonly read = new Set<string>();
  readonly nowMs: number;
  readonly #record: ClusterRecord;
  readonly #knows: HasAllObjects;
  readonly #atMs: number;
  readonly #unpacked: Unpacked;

  /** `atMs` is Infinity for the present. */
  constructor(
    record: ClusterRecord,
    knows: HasAllObjects,
    nowMs: number,
    atMs = Infinity,
    unpacked: Unpacked = new Map(),
  ) {
    this.#unpacked = unpacked;
    this.#record = record;
    this.#knows = knows;
    this.#atMs = atMs;
    this.nowMs = Math.min(nowMs, atMs);
  }

  knows(kind: string, namespace: string): boolean {
    this.read.add(kind);
    return this.#knows(kind, namespace);
  }

  links(kind: string, namespace: string): ObjectLink[] {
    return this.#ofKind(kind, namespace)
      .sort(byLink)
      .map(({ link }) => link);
  }

  // oxlint-disable-next-line no-unnecessary-type-parameters -- the kind decides the type
  get<T>(kind: string, namespace: string, name: string): T | undefined {
    this.read.add(kind);
    const recorded = namedAt(this.#record, { kind, namespace, name }, this.#atMs);
    if (recorded === undefined) return undefined;
    const key = `${recorded.link.uid} ${recorded.version}`;
    if (!this.#unpacked.has(key)) this.#unpacked.set(key, this.#record.versionAt(recorded, this.#atMs));
    return this.#unpacked.get(key) as T | undefined;
  }

  pods(namespace: string, selector: LabelMatcher): Pod[] {
    const seen = new Set<string>();
    const candidates = this.cached('pods', `active in ${namespace}`, () =>
      this.#ofKind('pods', namespace).filter(
        ({ isFinished, lastChange }) => !isFinished || (lastChange?.atMs ?? 0) > this.#atMs,
      ),
    );
    const selected = candidates.filter(({ labels }) => selector.matches(labels));
    return selected.sort(byLink).flatMap((recorded) => {
      const { link, owners, brief, lastChange } = recorded;
      const isAsNow = (lastChange?.atMs ?? 0) <= this.#atMs;
      const likeness = isAsNow ? `${owners[0] ?? link.uid} ${brief.text}` : link.uid;
      if (seen.has(likeness)) return [];
      seen.add(likeness);
      const pod = this.#record.versionAt(recorded, this.#atMs) as Pod | undefined;
      return pod !== undefined && isPodActive(pod) ? [pod] : [];
    });
  }

  firstMatch(kind: string, namespace: string, selector: LabelMatcher): AnyObject | undefined {
    const all = this.cached(kind, `in ${namespace}`, () => this.#ofKind(kind, namespace).sort(byLink));
    const link = all.find(({ labels }) => selector.matches(labels))?.link;
    return link && this.get(kind, link.namespace, link.name);
  }

  namesakes(kind: string, name: string): readonly ObjectLink[] {
    return this.cached(kind, 'by name', () => Map.groupBy(this.links(kind, ''), (link) => link.name)).get(name) ?? [];
  }

  usersOf(claim: WithMetadata): readonly string[] {
    const users = this.cached('pods', `claim users in ${namespaceOf(claim)}`, () => {
      const found = new Map<string, string[]>();
      for (const pod of listOf<Pod>(this, 'pods', namespaceOf(claim)))
        if (pod.spec?.nodeName)
          for (const name of claimNamesOf(pod)) found.getOrInsert(name, []).push(this.rootOf(pod).name);
      return found;
    });
    return users.get(nameOf(claim)) ?? [];
  }

  rootOf(object: WithMetadata): ObjectLink {
    const recorded = this.#record.objects.get(uidOf(object));
    const unknown = { kind: '', namespace: namespaceOf(object), name: nameOf(object), uid: uidOf(object) };
    return recorded === undefined ? unknown : this.#record.rootOf(recorded).link;
  }

  events(object: WithMetadata, container?: string): EventNote[] {
    const uid = eventUidOf(object) ?? '';
    this.read.add(uid);
    const notes = this.#record.events.about(uid, this.#atMs);
    return container === undefined ? notes : notes.filter((note) => (note.container ?? container) === container);
  }

  cached<T>(kind: string, what: string, compute: () => T): T {
    this.read.add(kind);
    const key = `${kind} ${what}`;
    const version = this.#record.versionOf(kind);
    let entry = this.#unpacked.get(key) as { version: number; value: T } | undefined;
    if (entry?.version !== version) this.#unpacked.set(key, (entry = { version, value: compute() }));
    return entry.value;
  }

  #ofKind(kind: string, namespace: string): Recorded[] {
    this.read.add(kind);
    return objectsAt(this.#record, kind, namespace, this.#atMs);
  }
}
