import { mkdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { applyEdit, type Bug, type Edit, type Simulation } from './bug.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
/** The folder is below node_modules, so that the build finds packages and no tool mistakes it for source. */
const outputDir = join(root, 'node_modules', '.cache', 'sim-bugs');

export function patchedSource(source: string, edits: readonly Edit[], file: string): string {
  return edits.filter((edit) => edit.file === file).reduce(applyEdit, source);
}

function patching(edits: readonly Edit[], applied: Set<string>): Plugin {
  return {
    name: 'deliberate-bug',
    setup(context) {
      context.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const file = relative(root, path);
        if (!edits.some((edit) => edit.file === file)) return undefined;
        applied.add(file);
        return { contents: patchedSource(readFileSync(path, 'utf8'), edits, file), loader: 'ts' };
      });
    },
  };
}

/**
 * Bundles a simulation with `bug` injected, if one is given, and returns the bundle's path. Throws if an
 * edit does not apply, or if its file is not part of the simulation.
 */
export async function makeTestBuild(bug: Bug | undefined, simulation: Simulation): Promise<string> {
  mkdirSync(outputDir, { recursive: true });
  const outfile = join(outputDir, `${bug?.name ?? 'no-bug'}.${simulation}.${process.pid}.mjs`);
  const edits = bug?.edits ?? [];
  const applied = new Set<string>();
  await build({
    entryPoints: [join(root, 'sim', 'bugs', `${simulation}-seeds.ts`)],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'esm',
    packages: 'external',
    sourcemap: 'inline',
    sourcesContent: false,
    plugins: [patching(edits, applied)],
    logLevel: 'silent',
  });
  const missed = edits.filter(({ file }) => !applied.has(file));
  if (missed.length > 0)
    throw new Error(`the simulation does not contain ${missed.map(({ file }) => file).join(', ')}`);
  return outfile;
}
