import type { Measured } from '../load/measure.ts';
import { median } from './median.ts';

/** The lowest and the highest value of the rounds. */
export interface Range {
  readonly min: number;
  readonly max: number;
}

const shown = ['perSecond', 'cpuUs', 'p50Ms', 'p99Ms'] as const;
export type Figure = (typeof shown)[number];

/** The medians of the rounds, and their spread. */
export interface Repeated extends Measured {
  readonly rounds: number;
  /** empty after a single round */
  readonly spread: Partial<Record<Figure, Range>>;
}

/** Results that differ by less than this fraction count as equal, because few rounds can understate the spread. */
const differenceShareMin = 0.05;

/** `rounds` must not be empty. */
export function summarize(rounds: readonly Measured[]): Repeated {
  const valuesOf = (field: Exclude<keyof Measured, 'isGeneratorLimit'>): number[] =>
    rounds.flatMap((one) => one[field] ?? []);
  const medians = ([...shown, 'leaderCpuUs', 'leaderThreadCpuUs', 'generatorCpuUs', 'latencyCalls'] as const).flatMap(
    (field) => (valuesOf(field).length === 0 ? [] : [[field, median(valuesOf(field))] as const]),
  );
  const ranges = shown.flatMap((field) => {
    const values = valuesOf(field);
    return values.length < 2 ? [] : [[field, { min: Math.min(...values), max: Math.max(...values) }] as const];
  });
  return {
    ...rounds[0]!,
    ...Object.fromEntries(medians),
    isGeneratorLimit: rounds.some(({ isGeneratorLimit }) => isGeneratorLimit),
    rounds: rounds.length,
    spread: Object.fromEntries(ranges),
  };
}

/** True if the rounds do not show whether `a` or `b` is better in `figure`. Both must have a value for it. */
export function isTie(a: Partial<Repeated>, b: Partial<Repeated>, figure: Figure): boolean {
  const widthOf = ({ spread }: Partial<Repeated>): number =>
    (spread?.[figure]?.max ?? Infinity) - (spread?.[figure]?.min ?? 0);
  const lower = Math.min(a[figure]!, b[figure]!);
  // if the load generator limited the lower rate, that server may really be the faster one
  if (figure === 'perSecond' && [a, b].some((one) => one.perSecond === lower && one.isGeneratorLimit === true))
    return true;
  return Math.abs(a[figure]! - b[figure]!) <= Math.max(widthOf(a) + widthOf(b), lower * differenceShareMin);
}
