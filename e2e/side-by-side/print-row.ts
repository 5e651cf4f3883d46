import type { Maker } from '../testing/maker.ts';

const columnCharacters = 24;

/** Prints a row of a table; only the last cell may be wider than its column. */
export function printRow(...cells: readonly string[]): void {
  process.stdout.write(
    `${cells
      .map((cell) => cell.padEnd(columnCharacters))
      .join('')
      .trimEnd()}\n`,
  );
}

/** Returns the label of one side of a comparison. `theirs` is the name of the upstream Kubernetes program. */
export const nameOf = (maker: Maker, theirs: string): string => (maker === 'kuorum' ? 'Kuorum' : theirs);
