// Writes the V8 code cache of the bundles in dist/, which bin/run-bundle.cjs loads. build.mjs runs this
// script after each build.
const { setFlagsFromString } = require('node:v8');
const runBundle = require('../bin/run-bundle.cjs');

const {
  wholeProgram,
  helpProgram,
  etcdProgram,
  apiserverProgram,
  controllersProgram,
  dashboardProgram,
  nodeProgram,
  keep,
  compile,
  evaluate,
} = runBundle;

/** Runs a short command. If its exit code is `endsWith`, saves the code cache for the code that it loaded. */
function keepComponents(program, compiled, args, endsWith = 0) {
  // otherwise V8 would drop the bytecode of functions that have not run for a while
  setFlagsFromString('--no-flush-bytecode');
  process.on('exit', (code) => {
    if (code === endsWith) keep(program, compiled, 'components');
  });
  process.argv = [process.execPath, __filename, ...args];
  evaluate(compiled.script, program);
}

/** Saves two code caches: one for CLI commands, before any code runs, and one for components, after they load. */
function keepBoth(program, command) {
  const compiled = compile(program);
  keep(program, compiled, 'commands');
  keepComponents(program, compiled, [command]);
}

/** The flag's value is invalid on purpose: `kuorum etcd` loads all its modules, and then exits with 1. */
const keepEtcd = () => keepComponents(etcdProgram, compile(etcdProgram), ['etcd', '--log-outputs=default,stderr'], 1);

/** The file is missing on purpose: `kuorum apiserver` loads all its modules, and then exits with 1. */
const missingFile = ['apiserver', '--etcd-servers=http://127.0.0.1', '--client-ca-file=/dev/null/none'];
const keepApiserver = () => keepComponents(apiserverProgram, compile(apiserverProgram), missingFile, 1);

/** The kubeconfig is missing on purpose: the controller manager loads all its modules, and then exits with 1. */
const keepControllers = () =>
  keepComponents(
    controllersProgram,
    compile(controllersProgram),
    ['controller-manager', '--kubeconfig=/dev/null/none'],
    1,
  );

const keepDashboard = () => keep(dashboardProgram, compile(dashboardProgram), 'commands');

/** Prints the help text, and saves the code cache for the code that ran. */
function keepHelp() {
  const compiled = compile(helpProgram);
  process.on('exit', () => keep(helpProgram, compiled, 'commands'));
  void evaluate(compiled.script, helpProgram).printHelp([process.execPath, __filename, '--help']);
}

const actions = {
  help: keepHelp,
  etcd: keepEtcd,
  apiserver: keepApiserver,
  controllers: keepControllers,
  dashboard: keepDashboard,
  node: () => keepBoth(nodeProgram, 'load-node'),
  whole: () => keepBoth(wholeProgram, 'load-components'),
};
actions[process.argv[2]]();
