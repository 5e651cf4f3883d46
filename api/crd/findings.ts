import { listedErrorsMax, type FieldError } from '../meta/field-error.ts';

/**
 * The results of checking one value against one schema. `matches` counts the checks that passed: if the value fails all
 * schemas of an `anyOf` or `oneOf`, the user sees the errors of the schema with the most matches.
 */
export class Findings {
  readonly errors: FieldError[] = [];
  matches = 0;
  /** created with the first error, because most values have none */
  #known: Set<string> | undefined;

  add(error: FieldError): void {
    if (this.isFull) return;
    const key = JSON.stringify([error.field, error.type, error.detail]);
    this.#known ??= new Set();
    if (!this.#known.has(key)) this.errors.push(error);
    this.#known.add(key);
  }

  merge(other: Findings): void {
    for (const error of other.errors) this.add(error);
    this.matches += other.matches;
  }

  /** true if there are more errors than a response lists, so that further checks are useless */
  get isFull(): boolean {
    return this.errors.length > listedErrorsMax;
  }

  get isValid(): boolean {
    return this.errors.length === 0;
  }
}
