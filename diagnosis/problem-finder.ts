import { Slices } from '../base/time/slices.ts';
import { brokenSince, causeOf } from './model/causes/object-causes.ts';
import { byLink, isInNamespace } from './model/object.ts';
import { problemsOf, type Broken, type Problem } from './model/problems.ts';
import type { ClusterRecord, Recorded } from './record/cluster-record.ts';
import { RecordView, type HasAllObjects, type Unpacked } from './record/record-view.ts';

/**
 * An object that changed within this time is checked more often, because some problems appear only after a timeout,
 * mostly within two minutes of a change.
 */
const recentChangeMs = 120_000;
const verdictMsMax = { young: 5000, old: 60_000 } as const;

interface Verdict {
  /** the object's problem; undefined if the object is healthy */
  readonly broken: Broken | undefined;
  /** the verdict's inputs: the kinds that the check read, and the UIDs of the objects whose Events it read */
  readonly read: readonly string[];
  readonly stamp: string;
  readonly atMs: number;
}

export interface Findings {
  readonly problems: readonly Problem[];
  /** the number of objects in the requested namespace, healthy or not */
  readonly objects: number;
}

/**
 * Finds the objects that do not work.
 * Each object's verdict is cached until one of its inputs changes or `verdictMsMax` has passed.
 */
export class ProblemFinder {
  readonly #record: ClusterRecord;
  readonly #knows: HasAllObjects;
  readonly #kept = new WeakMap<Recorded, Verdict>();

  constructor(record: ClusterRecord, knows: HasAllObjects) {
    this.#record = record;
    this.#knows = knows;
  }

  /**
   * `namespace` is '' for all namespaces. With `atMs`, finds the problems at that past time. That is slower, because
   * the old version of each object that has changed since then must be unpacked.
   */
  async find(namespace: string, nowMs: number, atMs = Infinity): Promise<Findings> {
    const broken: Broken[] = [];
    const slices = new Slices();
    const unpacked: Unpacked = new Map();
    const view = (): RecordView => new RecordView(this.#record, this.#knows, nowMs, atMs, unpacked);
    let objects = 0;
    for (const recorded of this.#record.objects.values()) {
      const { link, needsCheck, lastChange, isDeleted } = recorded;
      if (!isDeleted && isInNamespace(link, namespace)) objects++;
      const hasChanged = (lastChange?.atMs ?? 0) > atMs;
      if (!hasChanged && (isDeleted || !(needsCheck || this.#record.events.warnsAbout(link.uid)))) continue;
      const verdict = atMs === Infinity ? this.#now(recorded, nowMs, view) : this.#judge(recorded, view(), atMs);
      if (verdict.broken !== undefined) broken.push(verdict.broken);
      if (slices.isOver) await slices.next();
    }
    // group by cause before filtering by namespace, because a cause, such as a dead node, may be outside the namespace
    const problems = problemsOf(broken.sort(byLink)).filter((problem) =>
      problem.broken.some((link) => isInNamespace(link, namespace)),
    );
    return { problems, objects };
  }

  #now(recorded: Recorded, nowMs: number, view: () => RecordView): Verdict {
    const kept = this.#kept.get(recorded);
    const isYoung = nowMs - (recorded.lastChange?.atMs ?? recorded.createdMs) < recentChangeMs;
    const isFresh = kept !== undefined && Math.abs(nowMs - kept.atMs) < verdictMsMax[isYoung ? 'young' : 'old'];
    if (isFresh && kept.stamp === this.#stampOf(recorded, kept.read)) return kept;
    const verdict = this.#judge(recorded, view(), Infinity);
    this.#kept.set(recorded, verdict);
    return verdict;
  }

  #stampOf({ version, link }: Recorded, read: readonly string[]): string {
    const record = this.#record;
    const stamps = read.map(
      (key) => `${record.versionOf(key) + record.events.versionOf(key)} ${this.#knows(key, link.namespace)}`,
    );
    return [version, ...stamps].join();
  }

  #judge(recorded: Recorded, view: RecordView, atMs: number): Verdict {
    const object = this.#record.versionAt(recorded, atMs);
    const cause = object && causeOf(object, view);
    const owners = this.#record.ownersOf(recorded).map(({ link }) => link);
    const read = [...view.read];
    const broken = object && cause && { link: recorded.link, owners, cause, since: cause.since ?? brokenSince(object) };
    return { broken, read, stamp: this.#stampOf(recorded, read), atMs: view.nowMs };
  }
}
