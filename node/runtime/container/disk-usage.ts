import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);

export interface DiskUsage {
  readonly diskBytes: number;
  readonly files: number;
}

/** Runs du, and returns its result for each folder. Each output line has a number, a tab and the folder. */
async function measured(folders: readonly string[], ...options: string[]): Promise<ReadonlyMap<string, number>> {
  // without folders, du would measure the current directory
  if (folders.length === 0) return new Map();
  // du fails if a file disappears meanwhile, but still prints the sums. `run` throws at once if memory is short
  const { stdout = '' } = await Promise.try(() => run('du', ['-sx', ...options, ...folders])).catch(
    (error: unknown) => error as { stdout?: string },
  );
  const lines = stdout.split('\n').map((line) => line.split('\t'));
  return new Map(lines.map(([number = '', folder = '']) => [folder, Number.parseInt(number, 10) || 0]));
}

/**
 * Measures the disk usage of each folder, not counting file systems that are mounted below it.
 * Resolves with a function that returns a folder's usage. One run of du for all folders is faster than one for each.
 */
export async function diskUsages(folders: readonly string[]): Promise<(folder: string) => DiskUsage> {
  const [kilobytes, files] = await Promise.all([measured(folders, '-k'), measured(folders, '--inodes')]);
  return (folder) => ({ diskBytes: (kilobytes.get(folder) ?? 0) * 1024, files: files.get(folder) ?? 0 });
}
