import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { scanLevelLog } from './log-scan.ts';
import { filesInUse } from './manifest.ts';
import { tableFault } from './table.ts';

export interface FileFault {
  readonly file: string;
  readonly offset: number;
  readonly what: string;
}

export interface LevelFilesReport {
  readonly files: number;
  readonly bytes: number;
  readonly faults: readonly FileFault[];
  /** log files that end in the middle of a record, as after a crash. LevelDB reads them up to that point */
  readonly torn: readonly FileFault[];
}

/**
 * Checks all checksums in the files of a LevelDB database. It does not use LevelDB, because opening the database
 * changes the files, and LevelDB silently drops damaged records of a log. Reads one file at a time.
 */
export function checkLevelFiles(directory: string): LevelFilesReport {
  const { manifests, tables } = filesInUse(directory);
  const logs = readdirSync(directory).filter((name) => name.endsWith('.log'));
  const files = [...tables, ...logs.sort().map((name) => join(directory, name)), ...manifests];
  const faults: FileFault[] = [];
  const torn: FileFault[] = [];
  let bytes = 0;
  for (const file of files) {
    const content = readFileSync(file);
    bytes += content.length;
    const { fault, atEnd } = file.endsWith('.ldb')
      ? { fault: tableFault(content), atEnd: false }
      : scanLevelLog(content);
    if (fault !== undefined) (atEnd ? torn : faults).push({ file, ...fault });
  }
  return { files: files.length, bytes, faults, torn };
}
