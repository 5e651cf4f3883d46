import { describeOperation } from './describe.ts';
import type { Operation } from './history.ts';

/** A broken guarantee. */
export interface Violation {
  /** the guarantee's name, such as `Linearizable`, `Reliable` or `Durable` */
  readonly checker: string;
  /** a human-readable description, at most a few lines long */
  readonly text: string;
  /** the ids of the operations concerned */
  readonly operations: readonly number[];
  /** the ids of the watches concerned */
  readonly watches?: readonly number[];
}

/** One bug may cause a thousand violations, so the report keeps only this many for each checker. */
const violationsOfCheckerMax = 20;

export class Findings {
  readonly #all: Violation[] = [];
  readonly #counts = new Map<string, number>();

  add(checker: string, text: string, operations: readonly number[] = [], watches?: readonly number[]): void {
    const count = (this.#counts.get(checker) ?? 0) + 1;
    this.#counts.set(checker, count);
    if (count > violationsOfCheckerMax) return;
    this.#all.push({ checker, text, operations, ...(watches === undefined ? {} : { watches }) });
  }

  /** Adds a violation whose text ends with a line for each operation concerned. */
  addAbout(checker: string, text: string, ...operations: readonly Operation[]): void {
    const lines = operations.map((operation) => `  ${describeOperation(operation)}`);
    const ids = operations.map(({ id }) => id);
    this.add(checker, [text, ...lines].join('\n'), ids);
  }

  get count(): number {
    let sum = 0;
    for (const count of this.#counts.values()) sum += count;
    return sum;
  }

  get violations(): readonly Violation[] {
    const left = [...this.#counts].filter(([, count]) => count > violationsOfCheckerMax);
    return [
      ...this.#all,
      ...left.map(([checker, count]) => ({
        checker,
        text: `and ${count - violationsOfCheckerMax} more of this kind`,
        operations: [],
      })),
    ];
  }
}
