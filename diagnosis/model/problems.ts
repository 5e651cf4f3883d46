import { unknownId, type Cause } from './causes/cause.ts';
import type { ObjectLink } from './object.ts';
import { levelRanks } from './state-words.ts';

/** An object that does not work. */
export interface Broken {
  readonly link: ObjectLink;
  /** the chain of owners, nearest first, such as a pod's ReplicaSet and Deployment */
  readonly owners: readonly ObjectLink[];
  readonly cause: Cause;
  /** RFC 3339 */
  readonly since: string;
}

export interface Problem {
  readonly id: string;
  /** the top-level owner (such as a Deployment) of the first object in `broken` */
  readonly subject: ObjectLink;
  readonly cause: Cause;
  /**
   * The affected objects. `cause` describes the first object. The others have the same cause, or fail because of the
   * first.
   */
  readonly broken: readonly ObjectLink[];
  /** how many objects are broken, and how many of them are pods. `broken` may list fewer */
  readonly count: number;
  readonly pods: number;
  /** RFC 3339 */
  readonly since: string;
}

const rootOf = ({ link, owners }: Broken): ObjectLink => owners.at(-1) ?? link;
const idOf = (broken: Broken): string => `${rootOf(broken).uid} ${broken.cause.id}`;
const rankOf = ({ cause }: { readonly cause: Cause }): number => levelRanks[cause.level];
const isSymptom = ({ cause }: Broken): boolean => cause.follows !== undefined;

/** True for a real problem; false for an informational note. */
export const isFault = ({ cause }: { readonly cause: Cause }): boolean => cause.level !== 'good';

/** Returns a function that maps a broken object to the object with the root cause, which may be the same object. */
function originFinder(all: readonly Broken[]): (broken: Broken) => Broken {
  // sort root causes before symptoms, and each of these groups by severity, the worst first
  const faults = all
    .filter(isFault)
    .sort((a, b) => Number(isSymptom(a)) - Number(isSymptom(b)) || rankOf(a) - rankOf(b));
  const explainers = new Map(faults.toReversed().map((broken) => [broken.cause.explains, broken]));
  const within = new Map<string, Broken[]>();
  for (const broken of faults) {
    // this runs in browsers too, and older ones lack `getOrInsert`
    for (const { uid } of [broken.link, ...broken.owners]) {
      if (!within.has(uid)) within.set(uid, []);
      within.get(uid)!.push(broken);
    }
  }
  const nextOf = (broken: Broken, seen: ReadonlySet<Broken>): Broken | undefined => {
    const { link, cause } = broken;
    const isNew = (each: Broken | undefined): boolean => each !== undefined && !seen.has(each);
    const places = cause.follows === undefined || !isFault(broken) ? [] : [link.uid, ...cause.follows];
    // an object that is still starting is attributed to a known problem of its workload, such as a crashed pod
    const isStarting = cause.id === unknownId && cause.level === 'wait';
    const siblings = isStarting
      ? (within.get(rootOf(broken).uid) ?? []).slice(0, 1).filter((each) => !isSymptom(each))
      : [];
    return [explainers.get(link.uid), ...places.map((uid) => within.get(uid)?.find(isNew)), ...siblings].find(isNew);
  };
  const origins = new Map<Broken, Broken>();
  return (start) => {
    // follow the chain of causes from `start`. All its objects get the same root cause, even if the chain is a cycle
    const path = new Set<Broken>();
    let last = start;
    for (
      let next: Broken | undefined = start;
      next !== undefined;
      next = origins.has(last) ? undefined : nextOf(last, path)
    ) {
      last = next;
      path.add(last);
    }
    const origin = origins.get(last) ?? last;
    for (const broken of path) origins.set(broken, origin);
    return origin;
  };
}

/**
 * Returns the problems, the worst first. Each broken object belongs to exactly one problem. For example, one problem
 * covers fifty pods that lack the same image, their Deployment, and the Service that has no ready pod as a result.
 */
export function problemsOf(all: readonly Broken[]): Problem[] {
  const originOf = originFinder(all);
  const groups = Map.groupBy(
    all.map((broken) => ({ broken, origin: originOf(broken) })),
    ({ origin }) => idOf(origin),
  );
  const problems = [...groups].flatMap(([id, members]): Problem[] => {
    const [first] = members
      .map(({ origin }) => origin)
      .sort((a, b) => rankOf(a) - rankOf(b) || a.owners.length - b.owners.length);
    if (first === undefined) return [];
    const others = members.map(({ broken }) => broken.link).filter((link) => link !== first.link);
    const isPod = ({ kind }: ObjectLink): boolean => kind === 'pods';
    const broken = [first.link, ...others.sort((a, b) => Number(isPod(a)) - Number(isPod(b)))];
    const since = members.reduce((oldest, { origin }) => (origin.since < oldest ? origin.since : oldest), first.since);
    return [
      {
        id,
        subject: rootOf(first),
        cause: first.cause,
        broken,
        count: broken.length,
        pods: broken.filter(isPod).length,
        since,
      },
    ];
  });
  return problems.sort(
    (a, b) => rankOf(a) - rankOf(b) || b.since.localeCompare(a.since, 'en') || a.id.localeCompare(b.id, 'en'),
  );
}
