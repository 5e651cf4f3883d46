import { abbreviated } from '../../../base/text/abbreviated.ts';
import type { Run } from '../run.ts';
import type { Step } from '../steps.ts';

const linesMax = 5;

/** Returns a warning that lists the lines. Lines that differ only in numbers and ids appear once. */
function listed(title: string, lines: readonly string[]): string[] {
  const different = [...new Map(lines.map((line) => [line.replace(/[\da-f-]*\d[\da-f-]*/g, ''), line])).values()];
  if (different.length === 0) return [];
  return [[`without any fault, ${title}:`, ...abbreviated(different, linesMax)].join('\n  ')];
}

/**
 * Returns warnings about problems in runs without faults. Because of such a problem, some of the operator's code may
 * never run, and would then not be tested with faults either.
 */
export function warningsOf(
  runs: readonly Pick<Run, 'failedRequests' | 'errorLines' | 'writes'>[],
  steps: readonly Step[],
): string[] {
  const hasWrites = (step: number): boolean => runs.some(({ writes }) => writes.some((write) => write.step === step));
  // a delete step without writes by the operator is normal, because the garbage collector may do all the work
  const idle = steps.filter(({ action }, index) => action !== 'delete' && !hasWrites(index + 1));
  return [
    ...listed(
      'these requests of the operator fail',
      runs.flatMap(({ failedRequests }) => failedRequests),
    ),
    ...listed(
      'the operator logs errors',
      runs.flatMap(({ errorLines }) => errorLines),
    ),
    ...(idle.length === 0
      ? []
      : [`without any fault, the operator changes nothing in ${idle.map(({ name }) => name).join(', ')}`]),
  ];
}
