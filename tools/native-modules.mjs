// Copies the modules with native code into dist/native/. As ordinary dependencies, they would make npm warn about their
// install scripts. Each copy includes the binaries for all systems that Kuorum supports.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { filesIn } from './build-folder.mjs';

export const copiedModules = ['bcrypt', 'classic-level'];

/** An esbuild `alias` that points the imports of these modules at their copies in dist/native/. */
export const copiedAlias = Object.fromEntries(copiedModules.map((name) => [name, `./native/${name}/index.cjs`]));
export const copiedPattern = './native/*';

/** `prebuilds` holds the binaries that a module ships; `build/Release` exists if npm has compiled the module. */
const nativeFolders = ['prebuilds', join('build', 'Release')];

const isForSupportedSystem = (path) => !/prebuilds\/(win32|android)/.test(path);

/** Returns the files to write into `output` for all copied modules. */
export async function nativeModules(esbuild, output) {
  const files = [];
  const require = createRequire(import.meta.url);
  for (const name of copiedModules) {
    const source = dirname(require.resolve(`${name}/package.json`));
    const target = join(output, name);
    const { outputFiles } = await esbuild.build({
      entryPoints: [require.resolve(name)],
      outfile: join(target, 'index.cjs'),
      write: false,
      bundle: true,
      platform: 'node',
      target: 'node26',
      format: 'cjs',
      minifySyntax: true,
      logLevel: 'warning',
    });
    const copied = nativeFolders.flatMap((folder) => filesIn(join(source, folder)));
    const copyOf = (file) => ({ path: join(target, relative(source, file)), contents: readFileSync(file) });
    files.push(...outputFiles, ...copied.filter(isForSupportedSystem).map(copyOf));
  }
  return files;
}
