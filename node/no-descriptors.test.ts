import { spawnSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import t from 'tap';

/** Runs `setup`, awaits the expression `ready`, and then runs `code` while the process has no free file descriptor. */
function runStarved(code: string, setup = '', ready = '0') {
  const program = `${setup}
const { runRulesProgram } = require('../base/system/run-rules-program.ts');
const { waitForFile } = require('./runtime/container/wait-for-file.ts');
const { NetworkDialer } = require('./runtime/pod/network-dialer.ts');
const { runProgram } = require('./runtime/run-program.ts');
const { mkdirSync, openSync, writeSync } = require('node:fs');
(async () => {
await ${ready};
try { for (;;) openSync('/dev/null'); } catch {}
${code}
})();`;
  const limited = ['-c', 'ulimit -n 256; exec "$@"', 'sh', process.execPath, '-e', program];
  return spawnSync('sh', limited, { cwd: fileURLToPath(new URL('.', import.meta.url)), encoding: 'utf8' });
}

void t.test('starting a program fails, and the process survives, if no file descriptor is free', async (t) => {
  const { status, stdout, stderr } = runStarved(`
Promise.allSettled([runRulesProgram('true', []), NetworkDialer.start('/none', '/none'), runProgram(['true'])])
  .then((results) => writeSync(1, results.map(({ reason }) => reason.message).join('; ')));`);
  t.equal(status, 0, stderr);
  t.equal(stdout, 'cannot run true: spawn true EMFILE; spawn nsenter EMFILE; spawn /bin/sh EMFILE');
});

void t.test('a new file is noticed although inotify is not available', async (t) => {
  const folder = JSON.stringify(t.testdir());
  const { status, stdout, stderr } = runStarved(`
waitForFile(${folder}, ['exit']).then((name) => writeSync(1, name));
mkdirSync(${folder} + '/exit');`);
  t.equal(status, 0, stderr);
  t.equal(stdout, 'exit');
});

void t.test('readers of optional files reject if no descriptor is free, and do not report "absent"', async (t) => {
  const folder = JSON.stringify(t.testdir({ '0.log': 'text', volumes: { 0: {} } }));
  const readers = {
    './kubelet/containers/dns-config.ts': 'hostResolver()',
    './kubelet/containers/hosts-file.ts': "hostsFile({ spec: { hostNetwork: true } }, [], '')",
    './kubelet/stats/machine-usage.ts': 'readMachineUsage()',
    './kubelet/stats/folder-usage.ts': `folderUsage(${folder})`,
    './kubelet/cgroups/cgroup-roots.ts': 'cgroupRoots()',
    './runtime/pod/start-reaper.ts': 'isReaperThere(process.pid)',
    './runtime/container/image-volumes.ts': `removeImageVolumes({ folder: ${folder} })`,
    './runtime/hiding/path-rules.ts': `PathRules.of({ homes: [${folder}], hidden: [], shown: [] })`,
  };
  const files = JSON.stringify(Object.keys(readers));
  const calls = Object.values(readers).map((call) => `all.${call}.then(() => 'resolved', (error) => error.code)`);
  const { stdout, stderr } = runStarved(
    `Promise.all([${calls.join(', ')}]).then((codes) => writeSync(1, JSON.stringify(codes)));`,
    `const all = Object.assign({}, ...${files}.map((file) => require(file)));`,
  );
  t.equal(stdout, JSON.stringify(calls.map(() => 'EMFILE')), stderr);
});

void t.test("a container's output and exit code arrive when descriptors are free again", async (t) => {
  const folder = JSON.stringify(t.testdir());
  const { status, stdout, stderr } = runStarved(
    `started.then(({ ended }) => ended).then(({ code }) => writeSync(1, output + code));
mkdirSync(folder + '/go');
setTimeout(() => { for (let fd = 200; fd < 256; fd++) closeSync(fd); }, 500);`,
    `const { SupervisedProcess } = require('./runtime/container/supervised-process.ts');
const { closeSync } = require('node:fs');
const folder = ${folder};
let output = '';
const log = { write: async (_, chunk) => (output += chunk), close: async () => {} };
const command = ['sh', '-c', 'echo $$ >new; mv new pid; until [ -e go ]; do sleep 0.05; done; echo last; exit 7'];
const started = SupervisedProcess.start({ folder, log, command, onLogError: console.error });`,
    'started',
  );
  t.equal(status, 0, stderr);
  t.equal(stdout, 'last\n7');
});

void t.test("a container's output is kept if it exits before its pipes could be opened", async (t) => {
  const folder = JSON.stringify(t.testdir());
  const { status, stdout, stderr } = runStarved(
    `closeSync(255); // enough to read the PID and open one pipe
const onExit = async () => { for (let fd = 200; fd < 255; fd++) closeSync(fd); };
SupervisedProcess.resume({ folder, log, onExit, onLogError: console.error })
  .then(({ ended }) => ended).then(({ code }) => writeSync(1, output + code));`,
    `const { SupervisedProcess } = require('./runtime/container/supervised-process.ts');
const { closeSync } = require('node:fs');
const folder = ${folder};
let output = '';
const log = { write: async (_, chunk) => (output += chunk), close: async () => {} };
const command = ['sh', '-c', 'echo $$ >new; mv new pid; until [ -e go ]; do sleep 0.05; done; echo last >&2; exit 7'];
const released = SupervisedProcess.start({ folder, log, command, onLogError: console.error })
  .then((process) => process.release());`,
    "released.then(() => (mkdirSync(folder + '/go'), waitForFile(folder, ['exit'])))",
  );
  t.equal(status, 0, stderr);
  t.equal(stdout, 'last\n7');
});

/** Code for `runStarved` that frees some descriptors again. */
const free = "for (let fd = 200; fd < 256; fd++) require('node:fs').closeSync(fd);";

void t.test('the periodic check of memory use needs no descriptor', async (t) => {
  const { status, stderr } = runStarved(
    'check(); setTimeout(() => {}, 100);',
    `let check;
require('../base/time/beat.ts').Beat.prototype.every = (_, run) => (check = run);
require('../base/system/release-memory.ts').releaseMemoryWhenIdle();`,
  );
  t.equal(status, 0, stderr);
});

void t.test('the nameservers are read again after a read has failed', async (t) => {
  const file = JSON.stringify(`${t.testdir({ 'resolv.conf': 'nameserver 127.0.0.9\n' })}/resolv.conf`);
  const { stdout, stderr } = runStarved(
    `try { servers(); } catch {}
${free}
writeSync(1, servers().join());`,
    `const servers = require('./dns/ask-nameservers.ts').nameserversIn(${file});`,
  );
  t.equal(stdout, '127.0.0.9', stderr);
});

void t.test('checks that run once are repeated if they failed for lack of descriptors', async (t) => {
  const folder = t.testdir({ runc: `#!/bin/sh\necho '{"linux":{"mountExtensions":{"idmap":{"enabled":true}}}}'` });
  chmodSync(`${folder}/runc`, 0o755);
  const { stdout, stderr } = runStarved(
    `setTimeout(() => { ${free} }, 300);
await Promise.allSettled(checks());
writeSync(1, JSON.stringify(await Promise.all(checks())));`,
    `const { machineFiles } = require('./images/hello/machine-files.ts');
const { PodCgroups } = require('./kubelet/cgroups/pod-cgroups.ts');
const { OciCommands } = require('./runtime/oci/oci-runtime.ts');
const folder = ${JSON.stringify(folder)};
const commands = new OciCommands({ name: 'runc', path: folder + '/runc' }, folder);
const roots = { isUnified: true, folders: new Map([['pids', folder]]), all: [] };
const cgroups = new PodCgroups({ roots, log: { info() {} }, driver: 'cgroupfs', pidsMax: -1, allPods: {}, pods: () => [] });
const checks = () => [
  machineFiles().then((files) => files.some(({ source }) => source.includes('/libc.'))),
  commands.whyNoMappedMounts().then((why) => why === undefined),
  cgroups.prepare({ metadata: { uid: 'a' }, spec: { containers: [] } }).then((path) => path !== ''),
];`,
  );
  t.equal(stdout, '[true,true,true]', stderr);
});
