/**
 * Searches for an order of the operations that agrees with real time and that a model allows.
 * It follows Wing & Gong ("Testing and verifying concurrent objects"), with Lowe's memoization of failed
 * configurations.
 *
 *     client 1  |-- write 1 --|
 *     client 2       |-- read → 0 --|          the search tries each possible first operation:
 *     client 3                   |-- read → 1 --|     write 1?  then read → 0 is refused: step back
 *                                                     read → 0, write 1, read → 1: found
 */

export interface Timed<O> {
  readonly op: O;
  readonly call: number;
  /** Absent if the outcome is unknown. Then the operation may take effect at any time after its call, or never. */
  readonly return?: number;
}

export interface Model<S, O> {
  init(): S;
  /**
   * Returns the state after `op`. Returns undefined if the recorded outcome of `op` is impossible in `state`, or if
   * the outcome is unknown and `op` would change nothing.
   */
  step(state: S, op: O): S | undefined;
  /** Returns an integer below 2^52, which is equal for equal states and almost always different for others. */
  hash(state: S): number;
  /**
   * A position is a number that never decreases, such as etcd's revision. `position(op)` returns the position right
   * after `op`, if the outcome of `op` reveals it. `at(state)` returns the position of a state. The search prunes
   * states whose position is higher than that of a remaining operation.
   */
  position?(op: O): number | undefined;
  at?(state: S): number;
}

export type Verdict<O> =
  | { readonly verdict: 'ok' }
  | {
      readonly verdict: 'violation';
      /** The longest valid sequence found. One of the `stuck` operations must come next, but the model allows none. */
      readonly linearized: readonly O[];
      readonly stuck: readonly O[];
    }
  /** The search has reached `stepsMax`. */
  | { readonly verdict: 'unknown' };

/** `stepsMax` limits the total number of model steps. */
export function checkLinearizability<S, O>(
  model: Model<S, O>,
  operations: readonly Timed<O>[],
  { stepsMax = 5_000_000 } = {},
): Verdict<O> {
  return new Search(model, operations, stepsMax).run();
}

/**
 * A call or a return in a list sorted by time.
 * The search removes linearized operations, and restores them when it backtracks.
 */
interface Entry {
  readonly index: number;
  readonly time: number;
  readonly isReturn: boolean;
  /** for a call, the entry of its return; undefined if the outcome is unknown */
  match: Entry | undefined;
  before: Entry | undefined;
  after: Entry | undefined;
}

interface Choice<S> {
  readonly entry: Entry;
  readonly state: S;
}

const modulus = 2 ** 52;
const plus = (a: number, b: number): number => (a + b >= modulus ? a + b - modulus : a + b);
const minus = (a: number, b: number): number => (a >= b ? a - b : a - b + modulus);

/** Yields a pseudo-random hash for each operation. The sum of these hashes identifies a set of operations. */
function* operationHashes(): Generator<number, never> {
  let seed = 0x9e3779b9;
  const next = (): number => {
    seed = (seed + 0x6d2b79f5) | 0;
    let t = Math.imul(seed ^ (seed >>> 15), seed | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return (t ^ (t >>> 14)) >>> 0;
  };
  for (;;) yield (next() & 0xfffff) * 2 ** 32 + next();
}

class Search<S, O> {
  readonly #model: Model<S, O>;
  readonly #operations: readonly Timed<O>[];
  readonly #hashes: number[];
  /** The heads of two lists: calls with their returns, and calls of unknown outcome. */
  readonly #known: Entry;
  readonly #unknown: Entry;
  readonly #visited = new Set<number>();
  readonly #positions: Positions;
  #left: number;

  constructor(model: Model<S, O>, operations: readonly Timed<O>[], stepsMax: number) {
    this.#model = model;
    this.#operations = operations;
    this.#left = stepsMax;
    const hashes = operationHashes();
    this.#hashes = operations.map(() => hashes.next().value);
    const entries: Entry[] = [];
    const open: Entry[] = [];
    operations.forEach((operation, index) => {
      const call = entryOf(index, operation.call, false);
      if (operation.return === undefined) {
        open.push(call);
        return;
      }
      call.match = entryOf(index, operation.return, true);
      entries.push(call, call.match);
    });
    // at equal times, calls come first, because such operations count as concurrent
    const order = (a: Entry, b: Entry): number => a.time - b.time || Number(a.isReturn) - Number(b.isReturn);
    this.#known = linked(entries.sort(order));
    this.#unknown = linked(open.sort(order));
    this.#positions = new Positions(
      operations.map(({ op, return: end }) => (end === undefined ? undefined : model.position?.(op))),
    );
  }

  run(): Verdict<O> {
    let state = this.#model.init();
    let linearizedHash = 0;
    const stack: Choice<S>[] = [];
    let longest: readonly Choice<S>[] = [];
    let stuck: readonly number[] | undefined;
    let entry = this.#first();
    while (this.#known.after !== undefined) {
      if (this.#left <= 0) return { verdict: 'unknown' };
      const next = entry === undefined ? undefined : this.#try(state, entry, linearizedHash);
      if (entry !== undefined && next !== undefined) {
        stack.push({ entry, state });
        state = next;
        linearizedHash = plus(linearizedHash, this.#hashes[entry.index]!);
        this.#lift(entry);
        entry = this.#first();
      } else if (entry !== undefined) {
        entry = this.#following(entry);
      } else {
        if (stuck === undefined || stack.length > longest.length) {
          longest = [...stack];
          stuck = this.#candidates();
        }
        const choice = stack.pop();
        if (choice === undefined) return this.#violation(longest, stuck);
        state = choice.state;
        linearizedHash = minus(linearizedHash, this.#hashes[choice.entry.index]!);
        this.#unlift(choice.entry);
        entry = this.#following(choice.entry);
      }
    }
    return { verdict: 'ok' };
  }

  #violation(longest: readonly Choice<S>[], stuck: readonly number[]): Verdict<O> {
    const opOf = (index: number): O => this.#operations[index]!.op;
    return {
      verdict: 'violation',
      linearized: longest.map(({ entry }) => opOf(entry.index)),
      stuck: stuck.map(opOf),
    };
  }

  #try(state: S, entry: Entry, linearizedHash: number): S | undefined {
    this.#left--;
    const next = this.#model.step(state, this.#operations[entry.index]!.op);
    if (next === undefined) return undefined;
    const at = this.#model.at?.(next);
    if (at !== undefined && at > this.#positions.lowestWithout(entry.index)) return undefined;
    const key = plus(plus(linearizedHash, this.#hashes[entry.index]!), this.#model.hash(next));
    if (this.#visited.has(key)) return undefined;
    this.#visited.add(key);
    return next;
  }

  /** Returns the first candidate: an operation called before the earliest remaining return. Known outcomes go first. */
  #first(): Entry | undefined {
    const first = this.#known.after;
    return first === undefined || first.isReturn ? this.#allowed(this.#unknown.after) : first;
  }

  #following(entry: Entry): Entry | undefined {
    if (entry.match === undefined) return this.#allowed(entry.after);
    const next = entry.after;
    return next === undefined || next.isReturn ? this.#allowed(this.#unknown.after) : next;
  }

  /** An operation of unknown outcome may come next only if it was called before the next return. */
  #allowed(entry: Entry | undefined): Entry | undefined {
    if (entry === undefined) return undefined;
    let limit = this.#known.after;
    while (limit !== undefined && !limit.isReturn) limit = limit.after;
    return limit !== undefined && entry.time <= limit.time ? entry : undefined;
  }

  #candidates(): number[] {
    const found: number[] = [];
    for (let entry = this.#known.after; entry !== undefined && !entry.isReturn; entry = entry.after) {
      found.push(entry.index);
    }
    return found;
  }

  #lift(entry: Entry): void {
    takeOut(entry);
    if (entry.match !== undefined) takeOut(entry.match);
    this.#positions.taken(entry.index);
  }

  #unlift(entry: Entry): void {
    if (entry.match !== undefined) putBack(entry.match);
    putBack(entry);
    this.#positions.returned(entry.index);
  }
}

/** Finds the lowest position among the remaining operations. */
class Positions {
  readonly #sorted: readonly number[];
  readonly #positions: readonly (number | undefined)[];
  readonly #rank = new Map<number, number>();
  readonly #taken: boolean[];
  /** an index into `#sorted`; all operations before it are already linearized */
  #low = 0;

  constructor(positions: readonly (number | undefined)[]) {
    this.#positions = positions;
    this.#sorted = positions
      .flatMap((position, i) => (position === undefined ? [] : [i]))
      .sort((a, b) => positions[a]! - positions[b]!);
    this.#sorted.forEach((index, rank) => this.#rank.set(index, rank));
    this.#taken = this.#sorted.map(() => false);
  }

  lowestWithout(index: number): number {
    let rank = this.#low;
    if (this.#sorted[rank] === index) {
      rank++;
      while (this.#taken[rank] === true) rank++;
    }
    const lowest = this.#sorted[rank];
    return lowest === undefined ? Infinity : this.#positions[lowest]!;
  }

  taken(index: number): void {
    const rank = this.#rank.get(index);
    if (rank === undefined) return;
    this.#taken[rank] = true;
    while (this.#taken[this.#low] === true) this.#low++;
  }

  returned(index: number): void {
    const rank = this.#rank.get(index);
    if (rank === undefined) return;
    this.#taken[rank] = false;
    if (rank < this.#low) this.#low = rank;
  }
}

const entryOf = (index: number, time: number, isReturn: boolean): Entry => ({
  index,
  time,
  isReturn,
  match: undefined,
  before: undefined,
  after: undefined,
});

function linked(entries: readonly Entry[]): Entry {
  const head = entryOf(-1, -Infinity, false);
  let last = head;
  for (const entry of entries) {
    last.after = entry;
    entry.before = last;
    last = entry;
  }
  return head;
}

function takeOut(entry: Entry): void {
  if (entry.before !== undefined) entry.before.after = entry.after;
  if (entry.after !== undefined) entry.after.before = entry.before;
}

/** Reinserts an entry by its own links, which `takeOut` left intact. Reinsert in the reverse order of removal. */
function putBack(entry: Entry): void {
  if (entry.before !== undefined) entry.before.after = entry;
  if (entry.after !== undefined) entry.after.before = entry;
}
