// Bundles the `kuorum` command into dist/kuorum.cjs: one file loads several times faster than a thousand. dist/help.cjs
// is the small part that prints help texts. Does nothing if no source has changed since the last build. Run:
// `node tools/build.mjs [--force]`
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import runBundle from '../bin/run-bundle.cjs';
import { replaceFiles, withBuildLock, writeWhole } from './build-folder.mjs';
import { buildPage } from './build-page.mjs';
import { copiedAlias, copiedModules, copiedPattern, nativeModules } from './native-modules.mjs';
import { thirdPartyNotices } from './third-party-notices.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const dist = join(root, 'dist');
const { wholeProgram, helpProgram, etcdProgram, apiserverProgram, controllersProgram, dashboardProgram } = runBundle;
const { nodeProgram, loopsProgram } = runBundle;
/**
 * Separate small bundles: the router process, two worker threads, and the package's library.
 * Each starts faster than the full bundle.
 */
const parts = {
  'boundary.cjs': 'cluster/components/router-main.ts',
  'apiserver-thread.cjs': 'apiserver/thread-program/thread-main.ts',
  'log-export.cjs': 'cluster/components/log-export/thread.ts',
  'library.cjs': 'library/library.ts',
};
/** The library's type declarations: the files in `from` are concatenated into `to`. */
const libraryTypes = {
  from: ['types.ts', 'testkit/types.ts', 'shake-types.ts'].map((file) => join(root, 'library', file)),
  to: join(dist, 'library.d.cts'),
};
const notices = join(dist, 'THIRD-PARTY-NOTICES.txt');
const stamp = join(dist, 'kuorum.stamp.json');
/**
 * A separate stamp file that covers just the few sources of dist/help.cjs. Checking all sources for changes would take
 * longer than printing a help text.
 */
const helpStamp = join(dist, 'help.stamp.json');
const sourceFolders = [
  'base',
  'raft',
  'wire',
  'store',
  'api',
  'apiserver',
  'client',
  'controllers',
  'node',
  'cluster',
  'diagnosis',
  'dashboard',
  'library',
  'cli',
  'check',
  'chaos',
  'bench',
];
// not bundled, because these modules load native code by a path relative to their own files
const optional = ['node-unix-socket'];
export const external = [...copiedModules, ...optional];

function* sources(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* sources(path);
    else if (/\.(tsx?|css|html|svg|sh|yaml)$/.test(entry.name) && !entry.name.endsWith('.test.ts')) yield path;
  }
}

/**
 * Returns the name, size and modification time of each file, as JSON. If this JSON is unchanged, the build is current.
 */
function fingerprint(files) {
  const states = files.map((file) => {
    const { size, mtimeMs } = statSync(file);
    return [file, size, Math.round(mtimeMs)];
  });
  return JSON.stringify(states);
}

const allSources = () => [
  ...sourceFolders.flatMap((f) => [...sources(join(root, f))]),
  join(root, 'package-lock.json'),
  join(root, 'NOTICE'),
];

function isCurrent(wanted) {
  const others = [...Object.keys(parts), 'dashboard'].map((file) => join(dist, file));
  const programs = [wholeProgram, helpProgram, etcdProgram, apiserverProgram, controllersProgram, dashboardProgram];
  const outputs = [stamp, ...programs, nodeProgram, loopsProgram, libraryTypes.to, notices, ...others];
  return outputs.every((file) => existsSync(file)) && readFileSync(stamp, 'utf8') === wanted;
}

/** True if no source file of dist/help.cjs has changed since it was built. */
export function isHelpCurrent() {
  try {
    const built = readFileSync(helpStamp, 'utf8');
    return existsSync(helpProgram) && fingerprint(JSON.parse(built).map(([file]) => file)) === built;
  } catch {
    return false;
  }
}

/** Inlines the node's shell scripts and the chaos scenarios, because those files are not shipped with the bundles. */
const shellPrograms = {
  name: 'shell-programs',
  setup(build) {
    const reading = /readFileSync\(new URL\('([^']+\.(?:sh|yaml))', import\.meta\.url\), 'utf8'\)/g;
    build.onLoad({ filter: /\/(node\/(kubelet|namespaces|runtime)|chaos\/scenario)\/.*\.ts$/ }, ({ path }) => {
      const textOf = (_, file) => JSON.stringify(readFileSync(join(path, '..', file), 'utf8'));
      return { contents: readFileSync(path, 'utf8').replace(reading, textOf), loader: 'ts' };
    });
  },
};

const options = {
  plugins: [shellPrograms],
  write: false,
  bundle: true,
  platform: 'node',
  target: 'node26',
  format: 'cjs',
  alias: copiedAlias,
  external: [copiedPattern, ...optional],
  sourcemap: 'linked',
  sourcesContent: false,
  minifySyntax: true,
  minifyWhitespace: true,
  lineLimit: 200,
  charset: 'ascii',
  // tells the code that it runs from a bundle, so it looks for its files in dist/ instead of the source tree
  define: { 'import.meta.url': 'undefined' },
  // code that is loaded from V8's code cache cannot use `import()`, so external modules are loaded with `require`
  supported: { 'dynamic-import': false },
  legalComments: 'none',
  logLevel: 'warning',
};

/** Omits the code that help texts do not need: each `import()` fails, and `yaml` and `node:child_process` are stubs. */
const onlyHelp = {
  name: 'only-help',
  setup(build) {
    build.onResolve({ filter: /./ }, ({ kind }) =>
      kind === 'dynamic-import' ? { path: './not-in-this-bundle.cjs', external: true } : undefined,
    );
    build.onResolve({ filter: /^(yaml|node:child_process)$/ }, ({ path }) => ({ path, namespace: 'empty' }));
    build.onLoad({ filter: /./, namespace: 'empty' }, () => ({ contents: 'module.exports = {};' }));
  },
};

/** Bundles only the `wanted` commands. Each is an import path as written in cli/commands. */
const onlyCommand = (...wanted) => ({
  name: 'only-command',
  setup(build) {
    const moved = wanted.find((path) => !existsSync(join(root, 'cli', 'commands', path)));
    if (moved !== undefined) throw new Error(`a bundle names the command ${moved}, which does not exist`);
    build.onResolve({ filter: /./ }, ({ kind, path, importer }) => {
      const isCommand = kind === 'dynamic-import' && importer.startsWith(join(root, 'cli', 'commands'));
      return isCommand && !wanted.includes(path) ? { path: './not-in-this-bundle.cjs', external: true } : undefined;
    });
  },
});

/**
 * Omits a library or module that the command never loads, because a process keeps the whole source
 * of its bundle in memory.
 */
const withoutLibrary = (filter) => ({
  name: 'without-library',
  setup: (build) => build.onResolve({ filter }, () => ({ path: './not-in-this-bundle.cjs', external: true })),
});

/**
 * Escapes the non-ASCII characters that esbuild leaves in comments and regular expressions.
 * An ASCII-only bundle loads faster and takes half the memory.
 */
const asAscii = (text) =>
  text.replace(/[^\t\n\r -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Builds a bundle that bin/run-bundle.cjs can load. Returns the output files, and the paths of the source files. */
async function bundleProgram(esbuild, source, outfile, wanted, plugins) {
  const { metafile, outputFiles } = await esbuild.build({
    ...options,
    entryPoints: [source],
    outfile,
    plugins: [shellPrograms, ...plugins],
    // a build id that ties a code cache to this exact bundle, because V8 itself checks only the source's length
    banner: { js: `/* build ${createHash('sha256').update(wanted).digest('hex').slice(0, 16)} */` },
  });
  const files = outputFiles.map((file) =>
    file.path === outfile ? { path: outfile, contents: asAscii(file.text) } : file,
  );
  return { files, inputs: Object.keys(metafile.inputs) };
}

/** Lists all missing packages (say, after a `git pull`) in one error. esbuild would print an error per import. */
function checkPackages() {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const missing = Object.keys({ ...dependencies, ...devDependencies }).filter(
    (name) => !existsSync(join(root, 'node_modules', name)),
  );
  if (missing.length === 0) return;
  throw Object.assign(new Error(`not installed: ${missing.join(', ')}`), { code: 'ERR_MODULE_NOT_FOUND' });
}

/** Returns a wrapper of esbuild that collects the source files of all its builds in `inputs`. */
async function recordingBundler() {
  const esbuild = await import('esbuild');
  const inputs = [];
  const record = async (settings) => {
    const result = await esbuild.build({ ...settings, absWorkingDir: root, metafile: true });
    inputs.push(...Object.keys(result.metafile.inputs));
    return result;
  };
  return { build: record, inputs };
}

const nodeCommands = ['../../cluster/components/local-component.ts', '../doctor/node-trial.ts'];

/** Builds all files for dist/ in memory, except V8's code caches and kuorum.stamp.json. */
async function bundleAll(wanted) {
  const esbuild = await recordingBundler();
  const files = [...(await nativeModules(esbuild, join(dist, 'native'))), ...(await buildPage(esbuild, root))];
  for (const [name, source] of Object.entries(parts)) {
    const part = await esbuild.build({
      ...options,
      entryPoints: [source],
      outfile: join(dist, name),
      sourcemap: false,
    });
    files.push(...part.outputFiles);
  }
  const types = libraryTypes.from.map((file) => readFileSync(file, 'utf8').replace(/^import type .*\n/gm, ''));
  files.push({ path: libraryTypes.to, contents: types.join('\n') });
  for (const [program, ...plugins] of [
    [wholeProgram],
    [etcdProgram, onlyCommand('../components/etcd.ts'), withoutLibrary(/^fastify$/)],
    [apiserverProgram, onlyCommand('../components/apiserver.ts')],
    [controllersProgram, onlyCommand('../components/controllers.ts')],
    [dashboardProgram, onlyCommand('./dashboard.ts'), withoutLibrary(/^@grpc\/grpc-js$/)],
    [nodeProgram, onlyCommand(...nodeCommands), withoutLibrary(/^\.\/replica\.ts$|\/(audit-log|start-link)\.ts$/)],
  ]) {
    files.push(...(await bundleProgram(esbuild, 'cli/main.ts', program, wanted, plugins)).files);
  }
  files.push(
    ...(await bundleProgram(esbuild, 'cluster/components/control-loops/thread.ts', loopsProgram, wanted, [])).files,
  );
  const help = await bundleProgram(esbuild, 'cli/help-main.ts', helpProgram, wanted, [onlyHelp]);
  const ownInputs = help.inputs.filter((file) => !/^(node_modules|empty:)/.test(file));
  const helpSources = fingerprint([...ownInputs, 'package-lock.json'].map((file) => join(root, file)));
  files.push({ path: notices, contents: thirdPartyNotices(root, esbuild.inputs) });
  return [...files, ...help.files, { path: helpStamp, contents: helpSources }];
}

/** True for the bundles that the test runner and the simulator keep in dist/. A build must not delete them. */
const belongsToOtherTool = (name) => /^(tests-|sim\.)/.test(name);

/** Returns false if the build was up to date. If several processes call it at once, one builds and the others wait. */
export async function build({ force = false } = {}) {
  if (!force && isCurrent(fingerprint(allSources()))) return false;
  checkPackages();
  return withBuildLock(dist, async () => {
    const wanted = fingerprint(allSources());
    if (!force && isCurrent(wanted)) return false;
    replaceFiles(dist, await bundleAll(wanted), belongsToOtherTool);
    for (const program of ['whole', 'etcd', 'apiserver', 'controllers', 'dashboard', 'node', 'help']) {
      // keep-compiled.cjs runs a program to fill its code cache; hide the help text or expected error that it prints
      const stdio = program === 'whole' ? 'inherit' : 'ignore';
      await once(spawn(process.execPath, [join(root, 'tools', 'keep-compiled.cjs'), program], { stdio }), 'close');
    }
    writeWhole(stamp, wanted);
    return true;
  });
}

if (import.meta.main) {
  await build({ force: process.argv.includes('--force') }).catch((error) => {
    if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
    console.error(`Run \`npm ci\` in ${root} first (${error.message})`);
    process.exitCode = 1;
  });
}
