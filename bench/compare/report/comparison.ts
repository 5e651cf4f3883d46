import { rounded } from '../../load/measure.ts';
import { median } from '../../report/summary.ts';

/** The results of one run of a workload, by name. The names of rates end with `/s`. */
export type Figures = Readonly<Record<string, number>>;

/** One figure of both programs, as medians over the rounds. */
export interface Row {
  readonly workload: string;
  readonly figure: string;
  readonly kuorum: number;
  /** the real program's figure */
  readonly real: number;
  /** ours divided by the real program's */
  readonly ratio: number;
  /** the figure of a minimal program, if there is one */
  readonly floor?: number;
}

export const higherIsBetter = (figure: string): boolean => figure.endsWith('/s');

/** Collects the figures of all rounds. */
export class Results {
  readonly rounds: Record<string, Record<string, { kuorum: number[]; real: number[]; floor?: number[] }>> = {};

  add(workload: string, target: 'kuorum' | 'real' | 'floor', figures: Figures): void {
    const of = (this.rounds[workload] ??= {});
    for (const [figure, value] of Object.entries(figures)) {
      const sides = (of[figure] ??= { kuorum: [], real: [] });
      (sides[target] ??= []).push(rounded(value));
    }
  }

  rows(): Row[] {
    return Object.entries(this.rounds).flatMap(([workload, figures]) =>
      // skip a figure if all its measurements failed for one program
      Object.entries(figures).flatMap(([figure, values]): Row[] => {
        if (values.kuorum.length === 0 || values.real.length === 0) return [];
        const kuorum = median(values.kuorum);
        const real = median(values.real);
        const ratio = rounded(kuorum / real);
        return [{ workload, figure, kuorum, real, ratio, ...(values.floor && { floor: median(values.floor) }) }];
      }),
    );
  }
}

export const describe = (figures: Figures): string =>
  Object.entries(figures)
    .map(([name, value]) => `${Number(value.toPrecision(4))} ${name}`)
    .join(', ');

/**
 * Prints one line for each figure. `better` names the faster program and its advantage. `name` is the real program's
 * name.
 */
export function printTable(rows: readonly Row[], name: string): void {
  console.table(
    rows.map(({ workload, figure, kuorum, real, ratio, floor }) => {
      const ahead = higherIsBetter(figure) ? ratio : 1 / ratio;
      const who = ahead >= 1 ? `kuorum ${ahead.toFixed(2)} x` : `${name} ${(1 / ahead).toFixed(2)} x`;
      // there is no ratio if both figures are 0
      const better = Number.isFinite(ahead) ? who : '';
      return { workload, figure, kuorum, [name]: real, ratio, better, ...(floor !== undefined && { floor }) };
    }),
  );
}
