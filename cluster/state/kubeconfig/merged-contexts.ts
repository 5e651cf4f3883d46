import { existsSync } from 'node:fs';
import { maybeReadJson } from '../../../base/files/read-json.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { isSameFile } from '../../../base/files/same-file.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { withErrorPrefix } from '../../../base/with-error-prefix.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { loadUsersCluster } from '../../../client/users-kubeconfig.ts';
import type { Layout } from '../layout/layout.ts';
import { homePath } from '../config/home-path.ts';
import { isClusterKubeconfig } from '../folders/linked-folder.ts';
import { adminEntry, writeKubeconfig } from './kubeconfig-file.ts';
import {
  KubeconfigLockedError,
  changeKubeconfig,
  kubeconfigPaths,
  placeToWrite,
  readKubeconfig,
} from './kubeconfig-place.ts';
import { KubeconfigMergeError, mergeEntry, removeEntry, renewEntry, takenBy } from './merge-entries.ts';

/** A user's kubeconfig file into which the cluster was merged, and the name of the cluster's context in that file. */
interface MergedContext {
  readonly file: string;
  readonly name: string;
}

interface MergeRecord extends MergedContext {
  /** the `mergedFile` to which the record was first written; older releases did not record it */
  readonly listedIn?: string;
}

const lockTimeoutMs = 5000;
const lockPauseMs = 100;

/** A damaged list counts as empty, so its contexts are neither renewed nor removed. */
const recordsIn = (list: string) => (maybeReadJson(list) ?? []) as MergeRecord[];

/** In a copy of a data folder, this leaves out the contexts that the original still has. */
function mergedInto({ mergedFile }: Layout): readonly MergeRecord[] {
  const isCopied = ({ file, name, listedIn = mergedFile }: MergeRecord): boolean =>
    recordsIn(listedIn).some((other) => other.file === file && other.name === name) &&
    !isSameFile(listedIn, mergedFile);
  return recordsIn(mergedFile).filter((record) => !isCopied(record));
}

async function changeWhenUnlocked(file: string, change: (source: string) => string): Promise<boolean> {
  const deadline = systemClock.monotonicMs() + lockTimeoutMs;
  for (;;) {
    try {
      return changeKubeconfig(file, change);
    } catch (error) {
      if (error instanceof KubeconfigMergeError) throw new UserError(`${file}: ${error.message}`, 1, { cause: error });
      if (!(error instanceof KubeconfigLockedError) || systemClock.monotonicMs() >= deadline) throw error;
    }
    await sleep(lockPauseMs);
  }
}

interface MergeTarget {
  /** the user's kubeconfig; by default the one that kubectl writes */
  readonly file?: string | undefined;
  /** the context's name there; by default the cluster's name */
  readonly context?: string | undefined;
}

/** Adds the cluster to a user's kubeconfig as its current context. Resolves with the file and the context's name. */
export async function mergeKubeconfig(layout: Layout, target: MergeTarget): Promise<MergedContext> {
  const name = target.context ?? layout.config.name;
  if (!/^[^\p{Cc}\p{Zl}\p{Zp}\p{Noncharacter_Code_Point}\ufeff]+$/u.test(name)) {
    throw new UserError('--context needs a name of printable characters');
  }
  const entry = adminEntry(layout, name);
  // `kuorum up` suggests pointing $KUBECONFIG at a cluster's own kubeconfig, but we must not merge into such a file
  const others = kubeconfigPaths().filter((path) => !isSameFile(path, layout.kubeconfig) && !isClusterKubeconfig(path));
  const read = target.file !== undefined ? [homePath(target.file)] : others.length > 0 ? others : kubeconfigPaths({});
  const file = placeToWrite(read);
  for (const path of read) {
    const holder = withErrorPrefix(path, () => takenBy(readKubeconfig(path), entry));
    if (holder === undefined) continue;
    throw new UserError(`${path}: "${name}" is ${holder} there. Give this cluster another name with --context NAME`);
  }
  await changeWhenUnlocked(file, (source) => mergeEntry(source, entry));
  const rest = mergedInto(layout).filter((known) => known.file !== file || known.name !== name);
  const records = [...rest, { file, name, listedIn: layout.mergedFile }];
  writeWholeSync(layout.mergedFile, `${JSON.stringify(records, null, 2)}\n`);
  return { file, name };
}

/** Returns what to tell the user after a merge: whether kubectl uses the cluster, and if not, how to make it do so. */
export function mergedText(layout: Layout, { file, name }: MergedContext, environment = process.env): string {
  const paths = kubeconfigPaths(environment);
  const reachesCluster = (context?: string): boolean => {
    try {
      const found = loadUsersCluster(paths, context, {});
      return found.context === name && found.config.servers[0] === layout.balancerUrl;
    } catch {
      return false; // the context is missing, or one of the files is invalid
    }
  };
  const isRead = paths.some((path) => isSameFile(path, file));
  const place = `context "${name}" in ${file}`;
  if (isRead && reachesCluster()) return `kubectl now uses this cluster: ${place}`;
  const why = isRead ? 'Another file in KUBECONFIG takes precedence' : 'kubectl does not read that file in this shell';
  const isDefault = kubeconfigPaths({ HOME: environment['HOME'] }).includes(file);
  const useFile = isDefault ? 'unset KUBECONFIG' : `export KUBECONFIG=${shellQuote(file)}`;
  const cure = isRead && reachesCluster(name) ? `kubectl config use-context ${shellQuote(name)}` : useFile;
  return `Added this cluster: ${place}\n${why}. To use the context, run \`${cure}\``;
}

/** Updates the cluster's own kubeconfig and the users' kubeconfigs that contain it. */
export function renewKubeconfigs(layout: Layout): void {
  writeKubeconfig(layout);
  renewMerged(layout);
}

/** Updates the users' kubeconfigs. If a file is locked or not writable, the next renewal or `up` tries again. */
function renewMerged(layout: Layout): void {
  for (const { file, name } of mergedInto(layout)) {
    try {
      if (existsSync(file)) changeKubeconfig(file, (source) => renewEntry(source, adminEntry(layout, name)));
    } catch {
      continue;
    }
  }
}

/** Removes a deleted cluster from the users' kubeconfigs. Resolves with a message for each failure. */
export async function removeMerged(layout: Layout): Promise<string[]> {
  const problems: string[] = [];
  for (const { file, name } of mergedInto(layout)) {
    if (!existsSync(file)) continue;
    try {
      const { authority } = adminEntry(layout, name);
      await changeWhenUnlocked(file, (source) => removeEntry(source, { name, authority }));
    } catch (error) {
      problems.push(`cannot remove the context ${name} from ${file}: ${messageOf(error)}`);
    }
  }
  return problems;
}
