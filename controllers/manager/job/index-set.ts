/**
 * Completion indexes as ascending, non-adjacent intervals. `toString` returns the format of a Job's status:
 *
 *     {0, 1, 2, 4, 7, 8}   ↔   [0,2] [4,4] [7,8]   ↔   "0-2,4,7,8"
 */
export class IndexSet {
  readonly #intervals: readonly Interval[];

  private constructor(intervals: readonly Interval[]) {
    this.#intervals = intervals;
  }

  static readonly empty = new IndexSet([]);

  static of(indexes: Iterable<number>): IndexSet {
    return new IndexSet(joined([...indexes].map((index) => [index, index])));
  }

  /** Parses "0-2,4". Ignores invalid parts, and indexes >= `completions`, which remain after a Job is scaled down. */
  static parse(text: string | undefined, completions: number): IndexSet {
    const intervals = (text ?? '').split(',').flatMap((part): Interval[] => {
      const match = /^(\d+)(?:-(\d+))?$/.exec(part);
      const first = Number(match?.[1]);
      const last = Math.min(Number(match?.[2] ?? match?.[1]), completions - 1);
      return first <= last ? [[first, last]] : [];
    });
    return new IndexSet(joined(intervals));
  }

  get size(): number {
    return this.#intervals.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  }

  has(index: number): boolean {
    return this.#intervals.some(([first, last]) => first <= index && index <= last);
  }

  union(other: IndexSet): IndexSet {
    return new IndexSet(joined([...this.#intervals, ...other.#intervals]));
  }

  /** The number of indexes that both sets contain. */
  overlap(other: IndexSet): number {
    let total = 0;
    let a = 0;
    let b = 0;
    for (;;) {
      const mine = this.#intervals[a];
      const theirs = other.#intervals[b];
      if (!mine || !theirs) return total;
      total += Math.max(0, Math.min(mine[1], theirs[1]) - Math.max(mine[0], theirs[0]) + 1);
      if (mine[1] < theirs[1]) a++;
      else b++;
    }
  }

  /** The first `count` indexes below `completions` that are not in the set. */
  missing(count: number, completions: number): number[] {
    const result: number[] = [];
    let next = 0;
    for (const [first, last] of [...this.#intervals, [completions, completions]] as const) {
      for (; next < Math.min(first, completions) && result.length < count; next++) result.push(next);
      next = Math.max(next, last + 1);
    }
    return result;
  }

  toString(): string {
    return this.#intervals
      .map(([first, last]) => (first === last ? `${first}` : `${first}${last === first + 1 ? ',' : '-'}${last}`))
      .join(',');
  }
}

type Interval = readonly [first: number, last: number];

function joined(intervals: readonly Interval[]): Interval[] {
  const result: [number, number][] = [];
  for (const [first, last] of [...intervals].sort((a, b) => a[0] - b[0])) {
    const previous = result.at(-1);
    if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
    else result.push([first, last]);
  }
  return result;
}
