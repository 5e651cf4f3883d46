import type { MemberView } from './member-view.ts';

export type Invariant =
  | 'election safety'
  | 'one vote a term'
  | 'terms begin with a candidacy'
  | 'leader append-only'
  | 'log matching'
  | 'leader completeness'
  | 'state-machine safety'
  | 'committed is never lost'
  | 'nothing goes back'
  | 'linearizable reads';

export class InvariantViolation extends Error {
  override name = 'InvariantViolation';
  readonly invariant: Invariant;

  constructor(invariant: Invariant, text: string) {
    super(`${invariant}: ${text}`);
    this.invariant = invariant;
  }
}

export function throwRegression({ id }: MemberView, what: string, before: number, now: number): never {
  throw new InvariantViolation('nothing goes back', `the ${what} of ${id} falls from ${before} to ${now}`);
}
