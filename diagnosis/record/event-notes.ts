import { LruCache } from '../../base/lru-cache.ts';
import type { ObjectReference } from '../../api/types/core-v1.ts';
import type { EventNote } from '../model/causes/cause.ts';
import type { AnyObject, ObjectLink } from '../model/object.ts';

const notesMaxEach = 20;
const objectsMax = 5000;
const messageMax = 2000;

interface ApiEvent extends AnyObject {
  readonly involvedObject?: ObjectReference;
  readonly reason?: string;
  readonly message?: string;
  readonly type?: string;
  readonly count?: number;
  readonly lastTimestamp?: string | null;
  readonly eventTime?: string | null;
  readonly series?: { readonly count?: number; readonly lastObservedTime?: string };
  readonly source?: { readonly component?: string };
  readonly reportingComponent?: string;
}

/** Kubernetes' kubelet omits the uid in events about its node, so the events of a node are kept under its name. */
const keyOf = ({ apiVersion, kind, name, namespace, uid = '' }: ObjectReference = {}): string =>
  kind === 'Node' && !namespace && !apiVersion?.includes('/') ? `Node/${name}` : uid;

/** the resourceVersion of each note's Event */
const revisions = new WeakMap<EventNote, number>();

/** Oldest first. Most Events have whole seconds and are listed by name, so the order of writes breaks ties. */
const byTime = (a: EventNote, b: EventNote): number =>
  a.lastAt.localeCompare(b.lastAt, 'en') || (revisions.get(a) ?? 0) - (revisions.get(b) ?? 0);

/** Keeps each object's most recent Events, oldest first, even after the API server has deleted them. */
export class EventNotes {
  readonly #byObject = new LruCache<Map<string, EventNote>>(objectsMax);
  readonly #versions = new WeakMap<Map<string, EventNote>, number>();
  readonly #notesOf: (uid: string) => Map<string, EventNote> | undefined;
  #lastVersion = 0;

  constructor(linkOf: (uid: string) => ObjectLink | undefined) {
    this.#notesOf = (uid) => {
      const link = linkOf(uid);
      return this.#byObject.peek(link?.kind === 'nodes' ? keyOf({ kind: 'Node', name: link.name }) : uid);
    };
  }

  put(event: AnyObject): void {
    const { involvedObject, reason = '', message = '', type, series, source, metadata } = event as ApiEvent;
    const { count = 1, lastTimestamp, eventTime, reportingComponent = '' } = event as ApiEvent;
    const key = keyOf(involvedObject);
    const notes = this.#byObject.peek(key) ?? new Map<string, EventNote>();
    const id = metadata?.uid ?? '';
    const container = /\{(.+)\}$/.exec(involvedObject?.fieldPath ?? '')?.[1];
    this.#byObject.set(key, notes);
    notes.delete(id);
    const note = {
      reason,
      message: message.slice(0, messageMax),
      isWarning: type === 'Warning',
      count: series?.count ?? count,
      lastAt: series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata?.creationTimestamp ?? '',
      source: source?.component || reportingComponent,
      container,
    };
    notes.set(id, note);
    revisions.set(note, Number(metadata?.resourceVersion) || 0);
    this.#versions.set(notes, ++this.#lastVersion);
    if (notes.size > notesMaxEach) {
      const [oldest] = [...notes].reduce((a, b) => (byTime(b[1], a[1]) < 0 ? b : a));
      notes.delete(oldest);
    }
  }

  /** Returns a number that changes with each event about the object. */
  versionOf(uid: string): number {
    const notes = this.#notesOf(uid);
    return (notes && this.#versions.get(notes)) ?? 0;
  }

  warnsAbout(uid: string): boolean {
    for (const { isWarning } of this.#notesOf(uid)?.values() ?? []) if (isWarning) return true;
    return false;
  }

  about(uid: string, atMs = Infinity): EventNote[] {
    const notes = [...(this.#notesOf(uid)?.values() ?? [])];
    const known = atMs === Infinity ? notes : notes.filter(({ lastAt }) => Date.parse(lastAt) <= atMs);
    return known.sort(byTime);
  }
}
