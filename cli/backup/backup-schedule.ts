import { counted } from '../../base/text/counted.ts';
import { isMissing } from '../../base/files/is-missing.ts';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { finalNameOf, newPartOf, removeDeadParts } from '../../base/files/part-file.ts';
import { hash } from 'node:crypto';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rfc3339, sleepOrAdvance, systemClock } from '../../base/clock.ts';
import { print } from '../../base/print.ts';
import type { BackupFile, BackupStatus } from '../../store/etcd/backup/backup-file.ts';
import { UserError } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { clusterUidIn, firstKey } from '../../cluster/files.ts';
import { readableErrorText } from '../../cluster/process.ts';
import { saveSnapshot } from './save-snapshot.ts';
import { sizeText } from './status-text.ts';
import type { StoreAddress } from './store-connection.ts';
import { withBackup } from './with-backup.ts';

const defaultKeep = 24;
const earlierClustersMax = 3;
const unknownUid = 'unknown';

export interface BackupOptions {
  readonly address: StoreAddress;
  readonly directory: string;
  readonly everyMs: number;
  /** the number of files to keep. Without it, each backup beyond `defaultKeep` replaces the oldest one */
  readonly keep: number | undefined;
  /** true to make a single backup, and to throw if it fails */
  readonly once: boolean;
  readonly signal: AbortSignal;
}

export interface Backup {
  readonly file: string;
  readonly status: BackupStatus;
  /** old files that were removed */
  readonly removed: readonly string[];
  /** files whose names have a time in the future, because the clock was or is wrong */
  readonly ahead: readonly string[];
}

/** Matches names such as `kuorum-20260102T030405Z.db`. Further backups in the same second get `-1`, `-2` and so on. */
const namePattern = /^kuorum-\d{8}T\d{6}Z(-\d+)?\.db$/;

const currentStamp = (): string => `kuorum-${rfc3339(systemClock.nowMs()).replace(/[-:]/g, '')}`;

/** Returns an unused name with the current time. The name sorts after existing names with the same timestamp. */
function nextName(names: readonly string[]): string {
  const stamp = currentStamp();
  const numbers = names.filter((name) => namePattern.test(name) && name.startsWith(stamp)).map(numberOf);
  return numbers.length === 0 ? `${stamp}.db` : `${stamp}-${Math.max(...numbers) + 1}.db`;
}

/**
 * Chooses a name, and claims it by creating its temporary `.part` file. If two backups choose the same name, at least
 * one then sees the other's file, and chooses again.
 */
function claimName(directory: string): { name: string; part: string } {
  const taken = (): string[] => readdirSync(directory).map(finalNameOf);
  for (;;) {
    const name = nextName(taken());
    const part = newPartOf(join(directory, name));
    writeFileSync(part, '', { mode: 0o600 });
    if (taken().filter((each) => each === name).length <= 1) return { name, part };
    rmSync(part);
  }
}

/** Undefined if the backup has no data of a Kubernetes cluster. If the UID is encrypted, a hash stands for it. */
function clusterUidOf(backup: BackupFile): string | undefined {
  const value = backup.records().find(({ kv }) => firstKey.equals(kv.key))?.kv.value;
  return value && (clusterUidIn(value) ?? hash('sha256', value));
}

/**
 * Deletes old backups, treating `saved` as the newest. Files with later timestamps stay: their age is unknown. The last
 * backups of a few other clusters stay too, because a schedule outlives `kuorum reset`.
 */
async function prune(
  { directory, keep }: Pick<BackupOptions, 'directory' | 'keep'>,
  saved: string,
  ownUid: string | undefined,
): Promise<Pick<Backup, 'removed' | 'ahead'>> {
  const names = readdirSync(directory)
    .filter((name) => namePattern.test(name))
    .sort(byTime);
  const behind = names.indexOf(saved) + 1;
  const surplus = names.slice(0, behind).slice(0, -(keep ?? defaultKeep));
  const uids = new Map<number, Promise<string | undefined>>();
  // a damaged file counts as our own. One that we may not read could be any cluster's
  const unreadable = (error: unknown) => ('syscall' in Object(error) ? unknownUid : undefined);
  const uidAt = (i: number) =>
    uids.getOrInsertComputed(i, () => withBackup(join(directory, names[i]!), clusterUidOf).catch(unreadable));
  const spared: string[] = [];
  const removed: string[] = [];
  for (const [i, name] of surplus.entries()) {
    const uid = await uidAt(i);
    if (uid === unknownUid) continue;
    const isLastOfOther = uid !== undefined && uid !== ownUid && uid !== (await uidAt(i + 1));
    (isLastOfOther ? spared : removed).push(name);
    // without --keep, remove at most one file, because another schedule may keep a longer history in this folder
    if (keep === undefined && removed.length > 0) break;
  }
  removed.push(...spared.slice(0, -earlierClustersMax));
  for (const name of removed) rmSync(join(directory, name), { force: true });
  const now = currentStamp();
  return { removed, ahead: names.filter((name) => stampOf(name) > now) };
}

const stampOf = (name: string): string => name.slice(0, 'kuorum-20260102T030405Z'.length);
const numberOf = (name: string): number => Number(/-(\d+)\.db$/.exec(name)?.[1] ?? 0);

/** Sorts by age: `…Z.db`, `…Z-1.db`, `…Z-10.db`. */
const byTime = (a: string, b: string): number =>
  stampOf(a) === stampOf(b) ? numberOf(a) - numberOf(b) : stampOf(a) < stampOf(b) ? -1 : 1;

/** Saves a backup, verifies it, and renames it to its final name. Only then removes old ones. */
export async function backUp(options: Omit<BackupOptions, 'everyMs' | 'once'>): Promise<Backup> {
  const { directory, signal } = options;
  const address = options.address.latest?.() ?? options.address;
  const { name, part } = withErrorPrefix(`--to ${directory}`, () => {
    makeFolderSync(directory, 0o700);
    removeDeadParts(directory, (each) => namePattern.test(each));
    return claimName(directory);
  });
  const file = join(directory, name);
  let status: BackupStatus | undefined;
  let uid: string | undefined;
  const check = async (whole: string): Promise<void> => {
    // reads the whole file, as a restore does, and throws if it is damaged
    await withBackup(whole, (backup) => {
      status = backup.status();
      uid = clusterUidOf(backup);
    });
  };
  await saveSnapshot({ address, file, part, upToDate: true, check, signal });
  if (status === undefined) throw new Error(`${file} was not verified`);
  return { file, status, ...(await prune(options, name, uid)) };
}

const say = (text: string): void => print(`${rfc3339(systemClock.nowMs())} ${text}`);

function report({ file, status, removed, ahead }: Backup, ms: number): void {
  const { revision, totalKey, totalSize } = status;
  const gone = removed.length === 0 ? '' : `; removed ${removed.join(', ')}`;
  const content = `revision ${revision}, ${counted(totalKey, 'key')}, ${sizeText(totalSize)}`;
  say(`${file}: ${content}; verified; ${(ms / 1000).toFixed(1)} s${gone}`);
  if (ahead.length === 0) return;
  process.stderr.write(
    `${rfc3339(systemClock.nowMs())} some backups in ${dirname(file)} have names with a future time: ${ahead.join(', ')}. ` +
      'The clock is wrong now, or was wrong when they were saved. --keep ignores these files: correct the clock, or delete them yourself\n',
  );
}

/**
 * Throws if `home` is gone. A schedule recreates a missing backup directory, but not its parent, `home`. The parent may
 * be a project that has moved, and the user would not look for backups in the old place.
 */
function requireHome(home: string): void {
  if (!isMissing(home)) return;
  throw new UserError(`${home} was moved or deleted. Bring it back, or start this command again in the new place`);
}

/** A backup that is due when a machine wakes may fail, because the cluster needs a moment. The pause then doubles. */
const firstRetryMs = 60_000;

/** Makes one backup, or one per interval until `signal` aborts. Errors of periodic backups are printed, not thrown. */
export async function backUpEvery(options: BackupOptions): Promise<void> {
  const { directory, everyMs, once, signal } = options;
  const home = directory === process.cwd() ? directory : dirname(directory);
  let hadHome = false;
  let failures = 0;
  do {
    const beganMs = systemClock.monotonicMs();
    const beganAtMs = systemClock.nowMs();
    try {
      if (hadHome) requireHome(home);
      report(await backUp(options), systemClock.monotonicMs() - beganMs);
      failures = 0;
    } catch (error) {
      if (once) throw signal.aborted ? new UserError('interrupted; no backup was saved', 1, { cause: error }) : error;
      if (signal.aborted) return;
      failures++;
      process.stderr.write(
        `${rfc3339(systemClock.nowMs())} backup failed, and will be tried again: ${readableErrorText(error)}\n`,
      );
    }
    if (once) return;
    hadHome ||= !isMissing(home);
    const waitMs = failures === 0 ? everyMs : Math.min(everyMs, firstRetryMs * 2 ** (failures - 1));
    // the monotonic clock stops while a laptop sleeps, and the wall clock can be set back, so use the earlier one
    const leftMs = (): number =>
      waitMs - Math.max(systemClock.monotonicMs() - beganMs, systemClock.nowMs() - beganAtMs);
    do await sleepOrAdvance(Math.max(0, leftMs()), systemClock, signal);
    while (leftMs() > 0 && !signal.aborted);
  } while (!signal.aborted);
}
