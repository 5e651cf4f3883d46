/** Damage or an inconsistency that was found in a data directory. */
export interface Fault {
  /** a file or the directory */
  readonly file: string;
  readonly offset?: number;
  readonly what: string;
}

export const faultText = ({ file, offset, what }: Fault): string =>
  `${file}${offset === undefined ? '' : ` at byte ${offset}`}: ${what}`;

/** the maximum number of faults that one `Faults` list reports, because one damaged block can cause thousands */
const reportedFaultsMax = 20;

/** Collects the first faults and counts the rest. */
export class Faults {
  readonly #reported: Fault[] = [];
  #more = 0;

  add(fault: Fault): void {
    if (this.#reported.length < reportedFaultsMax) this.#reported.push(fault);
    else this.#more++;
  }

  list(place: string): Fault[] {
    return this.#more === 0
      ? this.#reported
      : [...this.#reported, { file: place, what: `and ${this.#more} more like these` }];
  }
}
