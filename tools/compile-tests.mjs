// Compiles test files and all that they import, the packages too, into few files: a process that starts from them takes
// a quarter of the CPU time that tsx takes to find, read and compile the same modules, and there are hundreds of them.
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { external as nativeModules } from './build.mjs';

// these find files beside themselves, are programs, or are CommonJS that is loaded by `import()`, which in a bundle
// finds no names
const external = [...nativeModules, 'etcd3', 'esbuild', 'playwright-core', 'reflect-metadata'];

/**
 * A module's own address stays that of its source: testdata and programs to start lie beside that.
 * A file's time limit goes, because it would apply to its whole group, and the runner has a longer one.
 */
const ownSources = {
  name: 'own-sources',
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      const address = JSON.stringify(pathToFileURL(path).href);
      const contents = source.replaceAll('import.meta.url', address).replace(/^t\.setTimeout\([\d_]+\);/m, '');
      return { contents, loader: 'ts' };
    }),
};

/** Read from its forty files, it takes as long to load as all else; reflect-metadata must come first. */
const certificates = {
  name: 'certificates',
  setup: ({ onResolve, onLoad }) => {
    const file = fileURLToPath(new URL('../node_modules/@peculiar/x509/build/x509.es.js', import.meta.url));
    onResolve({ filter: /^@peculiar\/x509$/ }, () => ({ path: file }));
    onLoad({ filter: /\/x509\.es\.js$/ }, ({ path }) => ({
      contents: `import 'reflect-metadata';\n${readFileSync(path, 'utf8')}`,
    }));
  },
};

// the globals that CommonJS packages expect
const commonJs = `import { createRequire as createRequire$ } from 'node:module';
import { fileURLToPath as fileURLToPath$ } from 'node:url';
const require = createRequire$(import.meta.url);
const __filename = fileURLToPath$(import.meta.url), __dirname = fileURLToPath$(new globalThis.URL('.', import.meta.url));`;

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Folders of earlier runs that were killed. */
function removeLeftovers(dist) {
  for (const name of readdirSync(dist)) {
    const pid = Number(/^tests-(\d+)$/.exec(name)?.[1]);
    if (pid > 0 && !isRunning(pid)) rmSync(join(dist, name), { recursive: true, force: true });
  }
}

/** Node.js reads the map of each file that it loads, and those of packages are the largest. */
function dropMapsOfPackages(root, { outputs }) {
  for (const [name, { inputs }] of Object.entries(outputs)) {
    const isOurs = Object.keys(inputs).some((input) => !input.includes('node_modules/'));
    if (isOurs || !name.endsWith('.mjs')) continue;
    const file = join(root, name);
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^\/\/# sourceMappingURL=.*\s*$/m, ''));
  }
}

/** @returns the program to start for a test file; the folder is this run's own, and goes when the process ends */
export async function compileTests(root, files) {
  const folder = join(root, 'dist', `tests-${process.pid}`);
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: files,
    outdir: folder,
    outbase: root,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    platform: 'node',
    target: 'node20',
    format: 'esm',
    external,
    keepNames: true,
    // less to read
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'none',
    sourcemap: 'linked',
    sourcesContent: false,
    metafile: true,
    banner: { js: commonJs },
    plugins: [ownSources, certificates],
    logLevel: 'warning',
  });
  dropMapsOfPackages(root, metafile);
  removeLeftovers(join(root, 'dist'));
  return (file) => join(folder, file.replace(/\.ts$/, '.mjs'));
}
