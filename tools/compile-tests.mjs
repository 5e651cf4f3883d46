// Bundles the test files and all their imports, including packages. A test process that starts from a bundle needs much
// less CPU time than one that loads the sources, and a run has hundreds of test files.
import { existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { external as nativeModules } from './build.mjs';

// These packages cannot be bundled: they load files relative to their own folder, are executables, or are CommonJS
// modules that are loaded by `import()`, which would lose their named exports in a bundle.
const external = [...nativeModules, 'etcd3', 'esbuild', 'playwright-core', 'reflect-metadata'];

/**
 * Replaces `import.meta.url` with the URL of the source file, because tests locate data and programs from that URL.
 * Also removes a file's `t.setTimeout`: it would apply to all files in the same process, and the runner's timeout is
 * longer.
 */
const sourceUrls = {
  name: 'own-sources',
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      const address = JSON.stringify(pathToFileURL(path).href);
      const contents = source.replaceAll('import.meta.url', address).replace(/^t\.setTimeout\([\d_]+\);/m, '');
      return { contents, loader: 'ts' };
    }),
};

/** @peculiar/x509 needs reflect-metadata to be imported first, but a split bundle may reorder imports. */
const certificates = {
  name: 'certificates',
  setup: ({ onLoad }) =>
    onLoad({ filter: /@peculiar\/x509\/build\/index\.js$/ }, ({ path }) => ({
      contents: `import 'reflect-metadata';\n${readFileSync(path, 'utf8')}`,
    })),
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

/** Removes the output folders of earlier runs that were killed. */
function removeLeftovers(dist) {
  for (const name of readdirSync(dist)) {
    const pid = Number(/^tests-(\d+)$/.exec(name)?.[1]);
    if (pid > 0 && !isRunning(pid)) rmSync(join(dist, name), { recursive: true, force: true });
  }
}

/** Matches a position in a bundle, as a stack trace or tap's `at` shows it. */
const compiledPosition =
  /(?<=[\s('"])[^\s('"]*(dist\/tests-\d+\/\S+\.mjs)(:|\n +lineNumber: )(\d+)(:|\n +columnNumber: )(\d+)/g;

const frameOfTap = /^ +(?! |fileName).*node_modules\/@tapjs\/.*\n/gm;

/**
 * Replaces the positions in a test's output with those in the sources. With `--enable-source-maps`, every process would
 * read all its source maps, even if no test fails.
 */
export function withSourcePositions(root, output) {
  const maps = new Map();
  const inSource = (position, bundle, beforeLine, line, beforeColumn, column) => {
    const file = join(root, `${bundle}.map`);
    if (!maps.has(file) && existsSync(file)) maps.set(file, new SourceMap(JSON.parse(readFileSync(file, 'utf8'))));
    const { originalSource, originalLine, originalColumn } = maps.get(file)?.findEntry(line - 1, column - 1) ?? {};
    if (originalSource === undefined) return position;
    return `${join(bundle, '..', originalSource)}${beforeLine}${originalLine + 1}${beforeColumn}${originalColumn + 1}`;
  };
  return output.replace(compiledPosition, inSource).replace(frameOfTap, '');
}

/**
 * Returns a function that maps a test file to its bundle. Each run has its own output folder, which is deleted at exit.
 */
export async function compileTests(root, files) {
  const folder = join(root, 'dist', `tests-${process.pid}`);
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  await build({
    absWorkingDir: root,
    entryPoints: files,
    outdir: folder,
    outbase: root,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    platform: 'node',
    target: 'node26',
    format: 'esm',
    external,
    alias: { 'async-hook-domain': join(root, 'tools', 'tap-domain.mjs') },
    // smaller bundles load faster
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 200, // tap quotes the lines around a failure
    legalComments: 'none',
    sourcemap: 'external',
    sourcesContent: false,
    banner: { js: commonJs },
    plugins: [sourceUrls, certificates],
    logLevel: 'warning',
  });
  removeLeftovers(join(root, 'dist'));
  return (file) => join(folder, file.replace(/\.ts$/, '.mjs'));
}
