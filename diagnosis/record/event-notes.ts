import type { EventNote } from '../model/causes/cause.ts';
import type { AnyObject } from '../model/object.ts';

const notesMaxEach = 20;
const objectsMax = 5000;
const messageMax = 2000;

interface ApiEvent extends AnyObject {
  readonly involvedObject?: { readonly uid?: string; readonly fieldPath?: string };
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

/** Keeps each object's most recent Events, oldest first, even after the API server has deleted them. */
export class EventNotes {
  readonly #byObject = new Map<string, Map<string, EventNote>>();
  readonly #versions = new WeakMap<Map<string, EventNote>, number>();
  #lastVersion = 0;

  put(event: AnyObject): void {
    const { involvedObject, reason = '', message = '', type, series, source, metadata } = event as ApiEvent;
    const { count = 1, lastTimestamp, eventTime, reportingComponent = '' } = event as ApiEvent;
    const uid = involvedObject?.uid ?? '';
    const notes = this.#byObject.get(uid) ?? new Map<string, EventNote>();
    const id = metadata?.uid ?? '';
    const container = /\{(.+)\}$/.exec(involvedObject?.fieldPath ?? '')?.[1];
    // move the object to the end of the map, so that the least recently updated object is evicted first
    this.#byObject.delete(uid);
    this.#byObject.set(uid, notes);
    notes.delete(id);
    notes.set(id, {
      reason,
      message: message.slice(0, messageMax),
      isWarning: type === 'Warning',
      count: series?.count ?? count,
      lastAt: series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata?.creationTimestamp ?? '',
      source: source?.component || reportingComponent,
      container,
    });
    this.#versions.set(notes, ++this.#lastVersion);
    if (notes.size > notesMaxEach) {
      const [oldest] = [...notes].reduce((a, b) => (b[1].lastAt < a[1].lastAt ? b : a));
      notes.delete(oldest);
    }
    if (this.#byObject.size > objectsMax) this.#byObject.delete(this.#byObject.keys().next().value ?? '');
  }

  /** Returns a number that changes with each event about the object. */
  versionOf(uid: string): number {
    const notes = this.#byObject.get(uid);
    return (notes && this.#versions.get(notes)) ?? 0;
  }

  warnsAbout(uid: string): boolean {
    for (const { isWarning } of this.#byObject.get(uid)?.values() ?? []) if (isWarning) return true;
    return false;
  }

  about(uid: string, atMs = Infinity): EventNote[] {
    const notes = [...(this.#byObject.get(uid)?.values() ?? [])];
    const known = atMs === Infinity ? notes : notes.filter(({ lastAt }) => Date.parse(lastAt) <= atMs);
    return known.sort((a, b) => a.lastAt.localeCompare(b.lastAt));
  }
}
