import { print } from '../base/print.ts';

export function printDryRun(steps: readonly string[]): void {
  for (const [i, step] of steps.entries()) print(`${String(i + 1).padStart(4)}. ${step}`);
  print('Dry run: nothing was changed');
}
