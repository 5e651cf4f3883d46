// Runs the bundles of dist/ with V8's code cache from the last build. That saves 0.1 s at the start of a command, and
// 0.2 s for each of a cluster's many components.
const {
  closeSync,
  existsSync,
  fstatSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  writeFileSync,
} = require('node:fs');
const Module = require('node:module');
const { dirname, join } = require('node:path');
const { setFlagsFromString } = require('node:v8');
const vm = require('node:vm');
const { isMainThread, workerData } = require('node:worker_threads');

// the command, the library, envtest and the build all load this file before any other code
const oldestNode = '26.10.0';
const rankOf = (version) => version.split('.').reduce((rank, part) => rank * 1000 + Number.parseInt(part, 10), 0);
if (rankOf(process.versions.node) < rankOf(oldestNode)) {
  const found = `this is ${process.version} (${process.execPath})`;
  process.stderr.write(
    `kuorum: Node.js ${oldestNode} or later is needed, and ${found}. Install one from https://nodejs.org\n`,
  );
  process.exit(1);
}

const dist = join(__dirname, '..', 'dist');
const wholeProgram = join(dist, 'kuorum.cjs');
/** A small bundle that only prints help texts and versions. */
const helpProgram = join(dist, 'help.cjs');
/** Smaller bundles for single commands. They save memory; envtest starts etcd and apiserver for every test suite. */
const etcdProgram = join(dist, 'etcd.cjs');
const apiserverProgram = join(dist, 'apiserver.cjs');
const controllersProgram = join(dist, 'controllers.cjs');
/** `kuorum dashboard` has its own small bundle to save memory, because it runs for hours. */
const dashboardProgram = join(dist, 'dashboard.cjs');
/** The bundle for a cluster's processes other than the replicas. They need less than half of the program's code. */
const nodeProgram = join(dist, 'node.cjs');
/** For the threads of the controllers and the scheduler. */
const loopsProgram = join(dist, 'control-loops.cjs');
const ownPrograms = {
  etcd: etcdProgram,
  apiserver: apiserverProgram,
  'controller-manager': controllersProgram,
  scheduler: controllersProgram,
  dashboard: dashboardProgram,
  'component-front': nodeProgram,
  'component-node': nodeProgram,
  'component-nodes': nodeProgram,
  'try-node': nodeProgram,
};
/** Returns the command's name. For `component`, it adds the kind of component, as in `component-replica`. */
const roleOf = ([, , command, name = '']) =>
  command === 'component' ? `${command}-${name.replace(/-\d+$/, '')}` : command;
/** Returns the bundle to run. GOFAIL_HTTP (fault injection, as in etcd) works only with the whole program. */
const programFor = (argv) => (!process.env.GOFAIL_HTTP && ownPrograms[roleOf(argv)]) || wholeProgram;

const helpWords = ['--help', '-h', 'help', '--version', '-V', 'envtest'];
/** True if the arguments might ask for help or the version. This is a quick guess; `printHelp` makes the decision. */
const mayWantHelp = ([, , ...args]) => args.length === 0 || args.some((arg) => helpWords.includes(arg));

/**
 * These commands use the large `components` code cache, because they load most of the program. Other commands and the
 * balancer (`front`) would waste time reading cached code that they never run.
 */
const componentCommands = [
  'host-cluster',
  'etcd',
  'apiserver',
  'envtest-apiserver',
  'controller-manager',
  'scheduler',
  'kubelet',
  'component',
];
const codeFor = (argv) => (componentCommands.includes(argv[2]) && argv[3] !== 'front' ? 'components' : 'commands');

/**
 * V8 compiles a function at its first call. The build only loads modules, so its code cache lacks the compiled
 * functions. Therefore tools/rehearse.mjs starts a cluster with this variable set, and each kind of process in
 * `rehearsedRoles` then caches the code that it has run.
 */
const isRehearsal = process.env.KUORUM_REHEARSAL !== undefined;
const rehearsedRoles = [
  'up',
  'status',
  'component-replica',
  'component-node',
  'component-front',
  'controllers',
  'scheduler',
  'host-cluster',
];

const firstLineMax = 200;

/**
 * Returns the path of a bundle's code cache. `code` is 'components', 'commands' or a role. The file name contains the
 * build id from the source's first line. It also contains the CPU architecture, which V8 does not check, and the V8
 * version, because several versions of Node.js may run one package.
 */
const cacheFile = (bundle, source, code) => {
  const build = /\/\* build (\w+) /.exec(source.slice(0, firstLineMax))?.[1] ?? 'none';
  return `${bundle}.${build}.${process.arch}.${process.versions.v8}.${code}.cache`;
};

/** Reads the code cache. Returns undefined if there is none, and V8 then compiles the source. */
function cachedCode(bundle, source, code) {
  try {
    return readFileSync(cacheFile(bundle, source, code));
  } catch {
    return undefined;
  }
}

/**
 * Returns the bundle's source wrapped in a function, as `require` does. It builds the text in one buffer, because
 * joining strings would make V8 keep a second copy. The bundle is pure ASCII (esbuild escapes the rest), so a byte is a
 * character.
 */
function readAsFunction(bundle) {
  const [before, after] = Module.wrap('|').split('|');
  const file = openSync(bundle, 'r');
  try {
    const { size } = fstatSync(file);
    const bytes = Buffer.allocUnsafeSlow(before.length + size + after.length);
    bytes.write(before, 'latin1');
    readSync(file, bytes, before.length, size, 0);
    bytes.write(after, before.length + size, 'latin1');
    return bytes.toString('latin1');
  } finally {
    closeSync(file);
  }
}

/** V8 accepts a code cache only under the flags it was created with. These are the defaults of flags we change. */
const flagsOfCaches = [
  '--flush-bytecode',
  '--memory-reducer',
  '--no-optimize-for-size',
  '--max-semi-space-size=0',
  '--heap-growing-percent=0',
];
/**
 * The heap flags of a cluster's components (cluster/processes). V8 reads them again when it creates a thread's heap.
 */
const heapFlags = process.execArgv.filter((flag) =>
  /^--(no-memory-reducer|optimize-for-size|max-semi-space-size=)/.test(flag),
);

/** Flags are process-wide, so worker threads do not set them. Their code caches are created under a replica's flags. */
const setFlags = (flags) => isMainThread && flags.forEach((flag) => setFlagsFromString(flag));

function compile(bundle, ...codes) {
  const source = readAsFunction(bundle);
  const code = codes.find((each) => existsSync(cacheFile(bundle, source, each)));
  if (heapFlags.length > 0) setFlags(flagsOfCaches);
  const script = new vm.Script(source, {
    filename: bundle,
    cachedData: cachedCode(bundle, source, code),
    importModuleDynamically: vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  });
  setFlags(heapFlags);
  return { script, source, isCached: code !== undefined };
}

function keep(bundle, { script, source }, code) {
  setFlags(flagsOfCaches);
  const file = cacheFile(bundle, source, code);
  writeFileSync(`${file}.${process.pid}`, script.createCachedData());
  renameSync(`${file}.${process.pid}`, file);
}

/** Writes the code cache at exit, unless the user may not write to dist/. */
function keepAtExit(bundle, compiled, code) {
  process.on('exit', () => {
    try {
      keep(bundle, compiled, code);
    } catch {
      // without the cache, the next start is just slower
    }
  });
}

/** Runs the bundle, and returns its exports. */
function evaluate(script, bundle) {
  const main = script.runInThisContext();
  const module = { exports: {} };
  main.call(module.exports, module.exports, Module.createRequire(bundle), module, bundle, dirname(bundle));
  return module.exports;
}

function load(bundle, code, role) {
  const own = rehearsedRoles.includes(role) ? role : undefined;
  const rehearses = isRehearsal && own !== undefined;
  const compiled = rehearses ? compile(bundle) : compile(bundle, own, code);
  // most commands run much of the code of `status`, so its cache replaces the one that they share
  if (rehearses) keepAtExit(bundle, compiled, role === 'status' ? code : own);
  else if (!compiled.isCached && isMainThread) {
    // there is no code cache for this version of Node.js yet
    setFlagsFromString('--no-flush-bytecode'); // V8 drops the code of functions that have not run for a while
    keepAtExit(bundle, compiled, code);
  }
  return evaluate(compiled.script, bundle);
}

async function run() {
  process.argv[1] = __filename;
  if (mayWantHelp(process.argv)) {
    const { printHelp } = load(helpProgram, 'commands');
    if (await printHelp(process.argv)) return;
  }
  load(programFor(process.argv), codeFor(process.argv), roleOf(process.argv));
}

module.exports = {
  wholeProgram,
  helpProgram,
  etcdProgram,
  apiserverProgram,
  controllersProgram,
  dashboardProgram,
  nodeProgram,
  loopsProgram,
  mayWantHelp,
  keep,
  compile,
  evaluate,
  run,
};
if (require.main === module && isMainThread) void run();
else if (require.main === module) load(loopsProgram, undefined, workerData.loop);
