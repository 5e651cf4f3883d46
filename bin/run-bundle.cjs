// Runs the bundles of dist/ with their compiled code from the last build: a process starts 0.1 s sooner, a component 0.2 s, and a
// cluster is many.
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

const dist = join(__dirname, '..', 'dist');
const wholeProgram = join(dist, 'kuorum.cjs');
/** Prints help texts and versions. It is a small part of the whole program. */
const helpProgram = join(dist, 'help.cjs');
/** These run single commands with a part of the text in memory: envtest starts the first two for each suite. */
const etcdProgram = join(dist, 'etcd.cjs');
const apiserverProgram = join(dist, 'apiserver.cjs');
const controllersProgram = join(dist, 'controllers.cjs');
/** `kuorum dashboard` is open for hours. */
const dashboardProgram = join(dist, 'dashboard.cjs');
/** The processes of a cluster that run no replica need less than half of the text. */
const nodeProgram = join(dist, 'node.cjs');
/** The threads of the controllers and the scheduler. */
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
/** Returns the command, and for a process of a cluster also its kind: `component-replica`. */
const roleOf = ([, , command, name = '']) =>
  command === 'component' ? `${command}-${name.replace(/-\d+$/, '')}` : command;
/** Only the whole program can serve fault points. */
const programFor = (argv) => (!process.env.GOFAIL_HTTP && ownPrograms[roleOf(argv)]) || wholeProgram;

const helpWords = ['--help', '-h', 'help', '--version', '-V', 'envtest'];
/** True if the command may only want a text. If not, the small program says so before anything has happened. */
const mayWantHelp = ([, , ...args]) => args.length === 0 || args.some((arg) => helpWords.includes(arg));

/** Components load most of the whole program; other commands, and the balancer, would only pay for reading code they never run. */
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
 * The build only loads modules, so its code lacks their functions. tools/rehearse.mjs starts a cluster with this variable, and each of these
 * roles keeps the code that it has run.
 */
const isRehearsal = process.env.KUORUM_REHEARSAL !== undefined;
const rehearsedRoles = [
  'up',
  'component-replica',
  'component-node',
  'component-front',
  'controllers',
  'scheduler',
  'host-cluster',
];

const firstLineMax = 200;

/**
 * The compiled code of exactly this source, by the build id in its first line. `code`: 'components', 'commands' or a role. A package may
 * be installed on another kind of machine than it was built on, which V8 does not check, and run by several versions of Node.js.
 */
const cacheFile = (bundle, source, code) => {
  const build = /\/\* build (\w+) /.exec(source.slice(0, firstLineMax))?.[1] ?? 'none';
  return `${bundle}.${build}.${process.arch}.${process.versions.v8}.${code}.cache`;
};

/** Without a cache, the code is compiled anew. */
function cachedCode(bundle, source, code) {
  try {
    return readFileSync(cacheFile(bundle, source, code));
  } catch {
    return undefined;
  }
}

/**
 * Returns the bundle as a function, as `require` runs a file. The words around it are written beside the file's bytes, because V8 would
 * keep a second copy of joined texts. The bundle is pure ASCII (esbuild escapes the rest), so a byte is a character.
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

/** V8 takes compiled code only under the flags with which it was kept. These undo all that our processes change. */
const flagsOfCaches = [
  '--flush-bytecode',
  '--memory-reducer',
  '--no-optimize-for-size',
  '--max-semi-space-size=0',
  '--heap-growing-percent=0',
];
/** Components of a cluster start with such flags (cluster/processes). V8 reads them again when it makes the heap of a thread. */
const heapFlags = process.execArgv.filter((flag) =>
  /^--(no-memory-reducer|optimize-for-size|max-semi-space-size=)/.test(flag),
);

/** Flags belong to the process, so a thread leaves them alone. Its code is kept under those of a replica. */
const setFlags = (flags) => isMainThread && flags.forEach((flag) => setFlagsFromString(flag));

function compile(bundle, ...codes) {
  const source = readAsFunction(bundle);
  const code = codes.find((each) => existsSync(cacheFile(bundle, source, each)));
  if (heapFlags.length > 0) setFlags(flagsOfCaches);
  const script = new vm.Script(source, {
    filename: bundle,
    cachedData: cachedCode(bundle, source, code),
    importModuleDynamically: vm.constants?.USE_MAIN_CONTEXT_DEFAULT_LOADER,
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

/** The program stays without compiled code if its user may not write there. */
function keepAtExit(bundle, compiled, code) {
  process.on('exit', () => {
    try {
      keep(bundle, compiled, code);
    } catch {
      // the next start takes longer
    }
  });
}

/** Returns what the bundle exports. */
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
  if (rehearses) keepAtExit(bundle, compiled, own);
  else if (!compiled.isCached && isMainThread) {
    // this version of Node.js has not built the package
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
