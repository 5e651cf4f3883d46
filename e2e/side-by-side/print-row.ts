import type { Maker } from '../testing/maker.ts';

const columnCharacters = 24;

/** Prints a row of a table; the last cell may be longer than the others. */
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
