import { readFile } from 'node:fs/promises';

/** A range of ids mapped into a user namespace. */
export interface IdRange {
  readonly first: number;
  readonly count: number;
}

/** Parses the content of /proc/self/uid_map or gid_map. */
export const idRangesIn = (text: string): IdRange[] =>
  text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => line.trim().split(/\s+/).map(Number))
    .map(([first = 0, , count = 0]) => ({ first, count }));

export const hasId = (ranges: readonly IdRange[], id: number): boolean =>
  ranges.some(({ first, count }) => id >= first && id < first + count);

export const idCount = (ranges: readonly IdRange[]): number => ranges.reduce((sum, { count }) => sum + count, 0);

/** True if the ranges are those of the host's initial user namespace, which maps all ids. */
export const isInitialUserNamespace = (ranges: readonly IdRange[]): boolean =>
  ranges.length === 1 && ranges[0]?.first === 0 && ranges[0].count === 2 ** 32 - 1;

export async function ownIds(): Promise<{ readonly uids: IdRange[]; readonly gids: IdRange[] }> {
  const [uids, gids] = await Promise.all(['uid', 'gid'].map((kind) => readFile(`/proc/self/${kind}_map`, 'utf8')));
  return { uids: idRangesIn(uids ?? ''), gids: idRangesIn(gids ?? '') };
}
