// Keeps the compiled code of the bundles in dist/, for bin/run-bundle.cjs. build.mjs runs it after each build.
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

/** Runs a command that ends soon, and keeps all code that it has loaded. */
function keepComponents(program, compiled, args, endsWith = 0) {
  // V8 drops the code of functions that have not run for a while
  setFlagsFromString('--no-flush-bytecode');
  process.on('exit', (code) => {
    if (code === endsWith) keep(program, compiled, 'components');
  });
  process.argv = [process.execPath, __filename, ...args];
  evaluate(compiled.script, program);
}

/** Keeps what V8 compiles at once, which is what a command runs, and then the code of all components. */
function keepBoth(program, command) {
  const compiled = compile(program);
  keep(program, compiled, 'commands');
  keepComponents(program, compiled, [command]);
}

/** These flags contradict each other, which `kuorum etcd` finds when it has loaded everything. */
const keepEtcd = () => keepComponents(etcdProgram, compile(etcdProgram), ['etcd', '--log-outputs=default,stderr'], 1);

/** There is no such file, which `kuorum apiserver` finds when it has loaded everything. */
const missingFile = ['apiserver', '--etcd-servers=http://127.0.0.1', '--client-ca-file=/dev/null/none'];
const keepApiserver = () => keepComponents(apiserverProgram, compile(apiserverProgram), missingFile, 1);

/** There is no such kubeconfig either. */
const keepControllers = () =>
  keepComponents(
    controllersProgram,
    compile(controllersProgram),
    ['controller-manager', '--kubeconfig=/dev/null/none'],
    1,
  );

const keepDashboard = () => keep(dashboardProgram, compile(dashboardProgram), 'commands');

/** Keeps the code that has run after a help text. */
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
