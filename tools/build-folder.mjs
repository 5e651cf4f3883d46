// Updates a build's output folder safely while other processes run programs from it or start their own build.
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const lockName = 'build.lock';
const renewMs = 2000;
/** A lock that is not renewed for this long counts as abandoned, even if its pid is alive: pids get reused. */
const staleMs = 30_000;
const retryMs = 100;

/** Returns the paths of all files below a folder; none if the folder does not exist. */
export function filesIn(folder) {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesIn(join(folder, entry.name)) : join(folder, entry.name),
  );
}

/** Replaces a file atomically: readers see the old content or the new one, never a part. */
export function writeWhole(path, contents) {
  mkdirSync(dirname(path), { recursive: true });
  const partial = `${path}.${process.pid}.partial`;
  writeFileSync(partial, contents);
  renameSync(partial, path);
}

/**
 * Writes `files`, and then removes all other files in the folder.
 * A top-level entry stays if `isKept(name)` is true.
 */
export function replaceFiles(folder, files, isKept) {
  for (const { path, contents } of files) writeWhole(path, contents);
  const wanted = files.map(({ path }) => path);
  const removeOthers = (path) => {
    if (wanted.includes(path)) return;
    if (!wanted.some((file) => file.startsWith(`${path}/`))) rmSync(path, { recursive: true, force: true });
    else for (const name of readdirSync(path)) removeOthers(join(path, name));
  };
  for (const name of readdirSync(folder)) if (name !== lockName && !isKept(name)) removeOthers(join(folder, name));
}

function isAbandoned(lock) {
  try {
    if (Date.now() - statSync(lock).mtimeMs > staleMs) return true;
    // a new lock file may still be empty, which reads as pid 0. `kill` succeeds for 0, so the lock counts as held
    process.kill(Number(readFileSync(lock, 'utf8')), 0);
    return false;
  } catch (error) {
    return error.code === 'ESRCH';
  }
}

function tryLock(lock) {
  if (isAbandoned(lock)) rmSync(lock, { force: true });
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
    return false;
  }
}

/** Runs `work` while no other process builds in the folder. It takes over the lock of an interrupted build. */
export async function withBuildLock(folder, work) {
  mkdirSync(folder, { recursive: true });
  const lock = join(folder, lockName);
  while (!tryLock(lock)) await sleep(retryMs);
  const renewal = setInterval(() => existsSync(lock) && utimesSync(lock, new Date(), new Date()), renewMs);
  try {
    return await work();
  } finally {
    clearInterval(renewal);
    rmSync(lock, { force: true });
  }
}
