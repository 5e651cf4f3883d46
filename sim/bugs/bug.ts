/**
 * A deliberate bug, described as edits to the source. The product's code does not contain the bug: the edits are
 * applied only in a test build (see test-build.ts).
 */
export interface Bug {
  readonly name: string;
  /** a one-line description, for the table in docs/internals/simulation-bugs.md */
  readonly what: string;
  /** the etcd issue or pull request about the same bug in etcd */
  readonly etcd?: string;
  readonly edits: readonly Edit[];
  /** how many seeds the search for this bug tries, starting at seed 1, before it gives up; default `defaultMaxSeeds` */
  readonly maxSeeds?: number;
  /** the simulation that can show the bug; default 'cluster'. 'core' is for bugs that a store seldom or never hits */
  readonly simulation?: Simulation;
  /** set only if the simulator cannot find the bug; explains why, and names the test that finds it instead */
  readonly notFound?: string;
}

/**
 * 'cluster' simulates whole clusters (cluster-seeds.ts). 'core' simulates only the Raft algorithm, without the store
 * (core-seeds.ts).
 */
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
