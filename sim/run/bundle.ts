import { mkdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('../..', import.meta.url));
export const simBundle = join(root, 'dist', 'sim.cjs');

/** Bundles the simulator into one file, which runs much faster than a thousand modules. */
export async function bundleSim(output = simBundle): Promise<string> {
  mkdirSync(dirname(output), { recursive: true });
  // written to a temporary file and renamed, so that a process running the old bundle is not disturbed
  const temporary = `${output}.${process.pid}`;
  await build({
    entryPoints: [join(root, 'sim', 'run', 'main.ts')],
    outfile: temporary,
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    // not bundled, because it looks for its native code in its own folder
    external: ['classic-level'],
    sourcemap: 'inline',
    sourcesContent: false,
    logLevel: 'warning',
  });
  renameSync(temporary, output);
  return output;
}
