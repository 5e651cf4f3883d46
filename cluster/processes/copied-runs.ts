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

/** Deletes a run folder that was copied from a running cluster. It also names that cluster's init processes. */
export function forgetCopiedRuns(dataDir: string): void {
  const runDir = join(dataDir, 'run');
  const names = namesIn(runDir).filter((name) => name.endsWith('.json'));
  if (names.some((name) => isCopiedRun(runDir, name, read(runDir, name)))) rmSync(runDir, { recursive: true });
}
