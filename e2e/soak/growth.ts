/** Detects leaks: decides whether a metric (a `Figure`) still grows in the second half of a soak run. */

export type Unit = 'MB of memory' | 'descriptors' | 'mounts' | 'processes' | 'MB on disk' | 'files' | 'series';

export interface Figure {
  /** the process or folder that was measured */
  readonly of: string;
  readonly unit: Unit;
  readonly value: number;
}

export interface Trend extends Omit<Figure, 'value'> {
  /** the lower quartile of the values in each quarter of the run */
  readonly levels: readonly number[];
  readonly grows: boolean;
}

/**
 * How much a figure may rise from the third to the fourth quarter without counting as growth: this amount or 5%,
 * whichever is more. Some slack is needed because the load differs from sample to sample.
 */
const slack: Readonly<Record<Unit, number>> = {
  'MB of memory': 8,
  descriptors: 8,
  mounts: 0,
  processes: 0,
  'MB on disk': 32,
  files: 20,
  series: 100,
};

/**
 * Returns the lower quartile.
 * Garbage collections and compactions make figures rise and fall, so a leak shows best in the low values.
 */
const levelOf = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 2] ?? 0;

/** Returns the trend of each figure. `samples` must be evenly spaced in time. */
export function trendsOf(samples: readonly (readonly Figure[])[]): Trend[] {
  const quarters = [0, 1, 2, 3].map((i) => samples.slice((samples.length * i) >> 2, (samples.length * (i + 1)) >> 2));
  const names = new Map(samples.flat().map(({ of, unit }) => [`${unit} ${of}`, { of, unit }]));
  return [...names.values()].map(({ of, unit }) => {
    const valuesIn = (quarter: typeof samples): number[] =>
      quarter.flat().flatMap((figure) => (figure.of === of && figure.unit === unit ? [figure.value] : []));
    const levels = quarters.map((quarter) => levelOf(valuesIn(quarter)));
    const [, , third = 0, fourth = 0] = levels;
    return { of, unit, levels, grows: fourth - third > Math.max(slack[unit], third / 20) };
  });
}
