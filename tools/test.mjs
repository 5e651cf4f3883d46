// Runs test files, short ones several to a process: `node tools/test.mjs [--peers] [--jobs N] [--repeat N] [path or folder ...]`.
// Files named `*.peers.test.ts` compare with real programs at length: `--peers` runs these alone, all other runs leave them out
// unless they are named.
// A test file is a plain program (`import t from 'tap'`), so one also runs alone: npm run one raft/core/log.test.ts
// Many files mostly wait, for a cluster, an election or a time-out: as long as a processor idles, another file starts.
import { spawn } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join, relative } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { build } from './build.mjs';
import { compileTests } from './compile-tests.mjs';
import { processGroup } from './process-group.mjs';
import { countsOf } from './test-counts.mjs';
import { groupTests, nameOf, programOf } from './test-groups.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const skippedFolders = new Set(['node_modules', 'dist', '.git', '.tap', '.kuorum']);
// a file that hangs; how long one takes on a busy machine says nothing
const timeoutMs = 720_000;
// as many as e2e/testing/ports.ts keeps apart
const jobsMax = 8;
// where this share of all processors had nothing to do for this long, there is room for one more file
const idleShareMin = 0.15;
const idleForMs = 1000;
// End-to-end files start whole clusters and take longest: they run first, and the short ones fill the gaps.
const isHeavy = (file) => file.startsWith('e2e/') || file.endsWith('.e2e.test.ts');

const isForPeers = (file) => file.endsWith('.peers.test.ts');

function* testFiles(path, peers) {
  if (statSync(path).isFile()) {
    yield path;
    return;
  }
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (skippedFolders.has(entry.name)) continue;
    const child = join(path, entry.name);
    if (entry.isDirectory()) yield* testFiles(child, peers);
    else if (entry.name.endsWith('.test.ts') && isForPeers(entry.name) === peers) yield child;
  }
}

function parseArguments(argv) {
  const options = { peers: false, jobs: undefined, repeat: 1, paths: [] };
  for (let i = 0; i < argv.length; i++) {
    if (argv[i] === '--peers') options.peers = true;
    else if (argv[i] === '--jobs') options.jobs = Number(argv[++i]);
    else if (argv[i] === '--repeat') options.repeat = Number(argv[++i]);
    else options.paths.push(argv[i]);
  }
  return options;
}

const environment = { TAP_BAIL: '0', NODE_ENV: 'test' };

/** What tells a test file apart from those that run beside it: see freePortBlock in e2e/testing/local-cluster.ts. */
const forJob = (job) => ({ KUORUM_TEST_JOB: String(job) });

/** the processes of each test file that runs */
const running = new Set();
for (const [signal, exitCode] of Object.entries({ SIGINT: 130, SIGTERM: 143 })) {
  process.once(signal, () => {
    // clusters that tests started would go on for ever
    for (const processes of running) processes.kill();
    process.exit(exitCode);
  });
}

function run(name, program, job) {
  return new Promise((resolve) => {
    const started = performance.now();
    const child = spawn(process.execPath, ['--enable-source-maps', program], {
      cwd: root,
      // tap's own limit of 30 s a file would fail what is merely slow on a busy machine
      env: { ...process.env, ...environment, TAP_TIMEOUT: String(timeoutMs / 1000), ...forJob(job) },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    const processes = processGroup(child.pid);
    running.add(processes);
    let output = '';
    const collect = (chunk) => {
      if (output.length < 4_000_000) output += chunk;
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    const timer = setTimeout(() => {
      output += `\nnot ok - timed out after ${timeoutMs} ms\n`;
      processes.kill();
    }, timeoutMs);
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      running.delete(processes);
      const exitCode = code ?? 1;
      const processorMs = processes.processorMs();
      processes.remove();
      resolve({
        name,
        exitCode,
        signal,
        output,
        ms: Math.round(performance.now() - started),
        processorMs,
        ...countsOf(output, exitCode),
      });
    });
  });
}

function processorTimes() {
  const sum = { idle: 0, all: 0 };
  for (const { times } of cpus()) {
    sum.idle += times.idle + times.nice; // what runs at a lower priority makes room
    for (const ms of Object.values(times)) sum.all += ms;
  }
  return sum;
}

async function processorsIdle() {
  const before = processorTimes();
  await pause(idleForMs);
  const after = processorTimes();
  return (after.idle - before.idle) / Math.max(1, after.all - before.all) >= idleShareMin;
}

/** Runs `jobs` processes at a time; without a number, one a processor, and more as long as processors idle. */
async function runAll(groups, jobs, start) {
  const [jobsAtLeast, jobsAtMost] = [jobs ?? availableParallelism(), jobs ?? jobsMax];
  const jobsRunning = new Map();
  let room = true;
  for (const group of groups) {
    while (jobsRunning.size >= jobsAtLeast && !(room && jobsRunning.size < jobsAtMost))
      room = await Promise.race([processorsIdle(), ...jobsRunning.values()]);
    let job = 0;
    while (jobsRunning.has(job)) job++;
    const end = () => jobsRunning.delete(job) && false;
    jobsRunning.set(job, start(group, job).then(end));
    room = false;
  }
  await Promise.all(jobsRunning.values());
}

const options = parseArguments(process.argv.slice(2));
const paths = options.paths.length > 0 ? options.paths : [root];
const files = [...new Set(paths.flatMap((path) => [...testFiles(path, options.peers)]))]
  .map((f) => relative(root, f))
  .sort((a, b) => Number(isHeavy(b)) - Number(isHeavy(a)) || (a < b ? -1 : 1));
const total = { passed: 0, failed: 0, skipped: 0, processorMs: 0 };

function report(result) {
  total.passed += result.passed;
  total.failed += result.failed;
  total.skipped += result.skipped.length;
  total.processorMs += result.processorMs ?? 0;
  const mark = result.failed > 0 ? 'FAIL' : 'ok  ';
  const processor = result.processorMs === undefined ? '' : `, ${result.processorMs} ms of a processor`;
  console.log(`${mark} ${result.name}  ${result.passed} passed, ${result.failed} failed  ${result.ms} ms${processor}`);
  for (const name of result.skipped) console.log(`     skipped: ${name}`);
  for (const text of result.measured) console.log(`     ${text}`);
  if (result.failed > 0) console.log(result.output.replace(/^/gm, '     '));
}

if (files.some(isHeavy)) {
  // once for all: to look for changes takes as long as many a command of `kuorum`
  await build();
  environment.KUORUM_NO_BUILD = '1';
}
const compiled = await compileTests(root, files);
const groups = groupTests(root, files, isHeavy).map((group) => ({
  name: nameOf(group),
  program: programOf(group, compiled),
}));
for (let round = 1; round <= options.repeat; round++) {
  if (options.repeat > 1) console.log(`round ${round} of ${options.repeat}`);
  await runAll(groups, options.jobs, async ({ name, program }, job) => report(await run(name, program, job)));
}
if (total.processorMs > 0) console.log(`${Math.round(total.processorMs / 1000)} s of a processor`);
console.log(`${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
process.exit(total.failed > 0 || total.passed + total.skipped === 0 ? 1 : 0);
