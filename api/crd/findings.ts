import type { FieldError } from '../meta/field-error.ts';

/**
 * The results of checking one value against one schema. `matches` counts the checks that passed: if the value fails all
 * schemas of an `anyOf` or `oneOf`, the user sees the errors of the schema with the most matches.
 */
export class Findings {
  readonly errors: FieldError[] = [];
  matches = 0;

  add(error: FieldError): void {
    const isKnown = this.errors.some(
      ({ field, detail, type }) => field === error.field && detail === error.detail && type === error.type,
    );
    if (!isKnown) this.errors.push(error);
  }

  merge(other: Findings): void {
    for (const error of other.errors) this.add(error);
    this.matches += other.matches;
  }

  get isValid(): boolean {
    return this.errors.length === 0;
  }
}
