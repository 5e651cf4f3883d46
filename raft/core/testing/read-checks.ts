import type { LogIndex } from '../types.ts';
import { InvariantViolation } from './invariant-violation.ts';

/** Checks that each read sees all entries that were committed before it began. */
export class ReadChecks {
  readonly #required = new Map<string, LogIndex>();
  readonly #maxCommitted: () => LogIndex;

  constructor(maxCommitted: () => LogIndex) {
    this.#maxCommitted = maxCommitted;
  }

  begin(context: string): void {
    this.#required.set(context, this.#maxCommitted());
  }

  giveUp(context: string): void {
    this.#required.delete(context);
  }

  answered(context: string, index: LogIndex): void {
    const required = this.#required.get(context);
    if (required === undefined) return;
    this.#required.delete(context);
    if (index >= required) return;
    const text = `read ${context} got index ${index}, but entry ${required} was committed before the read began`;
    throw new InvariantViolation('linearizable reads', text);
  }
}
