/**
 * A deliberate bug, as data. The product's code carries no trace of it. Only a test build (see test-build.ts) contains
 * its edits.
 */
export interface Bug {
  readonly name: string;
  /** one line, for the table */
  readonly what: string;
  /** the issue or pull request of etcd with the same bug */
  readonly etcd?: string;
  readonly edits: readonly Edit[];
  /** the number of seeds, starting at seed 1, after which the hunt gives up; default `defaultMaxSeeds` */
  readonly maxSeeds?: number;
  /** the simulation that can show the bug; default 'cluster'. 'core' is for bugs that the store never triggers */
  readonly simulation?: Simulation;
  /** set if the simulator cannot find the bug: why not, and which test finds it */
  readonly notFound?: string;
}

/** Whole clusters, or groups of Raft cores alone: see cluster-seeds.ts and core-seeds.ts. */
export type Simulation = 'cluster' | 'core';

export interface Edit {
  /** the path from the root of the repository */
  readonly file: string;
  /** source text that occurs exactly once in the file */
  readonly find: string;
  readonly replace: string;
}

export const defaultMaxSeeds = 200;

/**
 * Applies an edit to `source`. Throws if `find` does not occur exactly once. That means the product's code has changed,
 * and the bug's edit must be updated.
 */
export function applyEdit(source: string, { file, find, replace }: Edit): string {
  const occurrences = source.split(find).length - 1;
  if (occurrences !== 1) throw new Error(`${file} has this text ${occurrences} times, not once:\n${find}`);
  return source.replace(find, () => replace);
}
