import { join } from 'node:path';
import { execute, stdoutOf } from '../../testing/local-cluster.ts';

/** Runs a command, and throws unless it exits with 0. Resolves with its standard output. */
export const mustRun = (file: string, ...args: string[]): Promise<string> =>
  stdoutOf(`${file} ${args.join(' ')}`, execute(file, args, { timeoutMs: 1_700_000 }));

/** Builds Kuorum and packs it as `npm pack` does. Returns the package's path in the folder. */
export async function packInto(folder: string): Promise<string> {
  await mustRun(process.execPath, 'tools/build.mjs');
  const packed = await mustRun('npm', 'pack', '--json', '--ignore-scripts', '--pack-destination', folder);
  const [{ filename } = { filename: '' }] = JSON.parse(packed) as { filename: string }[];
  return join(folder, filename);
}
