import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { maybeReadJson } from '../../base/files/read-json.ts';
import { isSameFile } from '../../base/files/same-file.ts';
import { processStartOf } from '../../base/system/process-table.ts';
import { namesIn } from '../state/folders/folder-content.ts';

export interface RecordedProcess {
  readonly pid: number;
  /** the start time, which distinguishes our process from a later one with the same pid */
  readonly started: string;
  /** the folder in which the record was written; older releases did not record it */
  readonly runDir?: string;
}

const read = (runDir: string, name: string) => maybeReadJson(join(runDir, name)) as RecordedProcess | undefined;

/**
 * True if `run`, the content of the file `name`, was copied from a running cluster and so names a process of that
 * cluster. A moved folder keeps its processes, because no record of them remains in the old place.
 */
export function isCopiedRun(runDir: string, name: string, run: RecordedProcess | undefined): boolean {
  if (run?.runDir === undefined || run.runDir === runDir) return false;
  return (
    read(run.runDir, name)?.pid === run.pid &&
    processStartOf(run.pid) === run.started &&
    !isSameFile(run.runDir, runDir)
  );
}

/** True if both run folders name the same running init process, which keeps its pid when components restart. */
function sharesInit(runDir: string, other: string): boolean {
  return namesIn(join(runDir, 'ground')).some((node) => {
    const name = join('ground', node, 'first.json');
    const init = read(runDir, name);
    return init !== undefined && isCopiedRun(runDir, name, { ...init, runDir: other });
  });
}

/** Deletes a run folder that was copied from a running cluster, because it names that cluster's processes. */
export function forgetCopiedRuns(dataDir: string): void {
  const runDir = join(dataDir, 'run');
  const isCopied = (name: string): boolean => {
    const run = read(runDir, name);
    if (run?.runDir === undefined || run.runDir === runDir) return false;
    return isCopiedRun(runDir, name, run) || sharesInit(runDir, run.runDir);
  };
  if (namesIn(runDir).some((name) => name.endsWith('.json') && isCopied(name))) rmSync(runDir, { recursive: true });
}
