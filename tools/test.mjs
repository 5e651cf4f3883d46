// Runs test files. Files that finish quickly share a process:
//
//     node tools/test.mjs [--suite NAME] [--jobs N] [--repeat N] [--like-macos] [path ...]
//
// test-suites.mjs defines the suites. Without `--suite`, a folder argument runs that folder's `quick` and `long`
// suites. Many tests spend most of their time waiting for a cluster, an election or a timeout, so the runner starts
// more files in parallel while the CPUs are partly idle.
import { spawn } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join, relative } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { scriptFlags } from '../base/testing/script-flags.ts';
import { build } from './build.mjs';
import { compileTests, withSourcePositions } from './compile-tests.mjs';
import { likeMacos } from './like-macos.mjs';
import { processGroup } from './process-group.mjs';
import { countsOf, withoutPassed } from './test-counts.mjs';
import { groupTests, nameOf, programOf } from './test-groups.mjs';
import { isEndToEnd, needsLinux, suiteOf, waitsLong } from './test-suites.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const skippedFolders = new Set(['node_modules', 'dist', '.git', '.tap', '.kuorum']);
const isSlow = (file) => suiteOf(file) === 'slow';
// generous timeouts that only catch a hang, because durations on a busy machine vary widely
const suiteTimeoutsMs = { peers: 3_600_000, slow: 1_800_000 };
const timeoutMsOf = (files) => suiteTimeoutsMs[suiteOf(files[0])] ?? (files.length > 1 ? 1_200_000 : 720_000);
const startsClusters = (file) => isEndToEnd(file) || isSlow(file);
// the maximum number of parallel test processes (jobs); testing/ports.ts has separate ports for this many
const jobsMax = 8;
// another job starts if the CPUs were idle for at least `idleShareMin` of the last `idleForMs`
const idleShareMin = 0.15;
const idleForMs = 200;
// measure idleness for longer before starting a cluster test, because a new cluster takes a while to load the CPUs
const idleForClusterMs = 700;

function* testFiles(folder, suites) {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (skippedFolders.has(entry.name)) continue;
    const child = join(folder, entry.name);
    if (entry.isDirectory()) yield* testFiles(child, suites);
    else if (entry.name.endsWith('.test.ts') && suites.includes(suiteOf(relative(root, child)))) yield child;
  }
}

// GOGC: tests start kubectl hundreds of times, and Go's garbage collector takes much of its CPU time
const environment = { TAP_BAIL: '0', NODE_ENV: 'test', GOGC: '400' };

// NODE_EXTRA_CA_CERTS makes each start of Node.js three times slower, and kubectl needs less CPU time with one thread.
// The suite `peers` keeps both settings: it may need the CAs to reach registries, and it runs large Go servers.
const suiteEnvironment = (files) =>
  files.some((file) => suiteOf(file) === 'peers') ? {} : { NODE_EXTRA_CA_CERTS: undefined, GOMAXPROCS: '1' };

/** Gives each concurrent job its own number, from which testing/ports.ts derives its port range. */
const forJob = (job) => ({ KUORUM_TEST_JOB: String(job) });

/** the process group of each running job */
const running = new Set();
for (const [signal, exitCode] of Object.entries({ SIGINT: 130, SIGTERM: 143 })) {
  process.once(signal, () => {
    // otherwise the clusters that tests have started would keep running
    for (const processes of running) processes.kill();
    process.exit(exitCode);
  });
}

function run({ name, files, program }, job) {
  return new Promise((resolve) => {
    const started = performance.now();
    const timeoutMs = timeoutMsOf(files);
    const child = spawn(process.execPath, [program], {
      cwd: root,
      // TAP_TIMEOUT: tap's default of 30 s per file would fail tests that are only slow because the machine is busy
      env: {
        ...process.env,
        ...environment,
        ...suiteEnvironment(files),
        TAP_TIMEOUT: String(timeoutMs / 1000),
        ...forJob(job),
      },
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
      const cpuMs = processes.cpuMs();
      processes.remove();
      resolve({
        name,
        exitCode,
        signal,
        output,
        ms: Math.round(performance.now() - started),
        cpuMs,
        ...countsOf(output, exitCode),
      });
    });
  });
}

function cpuTimes() {
  const sum = { idle: 0, all: 0 };
  for (const { times } of cpus()) {
    sum.idle += times.idle + times.nice; // niced processes yield the CPU, so their time counts as idle
    for (const ms of Object.values(times)) sum.all += ms;
  }
  return sum;
}

async function cpusIdle(forMs) {
  const before = cpuTimes();
  await pause(forMs);
  const after = cpuTimes();
  return (after.idle - before.idle) / Math.max(1, after.all - before.all) >= idleShareMin;
}

/**
 * Runs `jobs` processes at a time.
 * Without `jobs`, it runs one process per CPU plus one, and adds more while the CPUs are idle.
 */
async function runAll(groups, jobs, start) {
  const jobsAtLeast = jobs ?? Math.min(availableParallelism() + 1, jobsMax);
  const jobsAtMost = jobs ?? jobsMax;
  const jobsRunning = new Map();
  let room = true;
  for (const group of groups) {
    const forMs = group.files.some(startsClusters) ? idleForClusterMs : idleForMs;
    while (jobsRunning.size >= jobsAtLeast && !(room && jobsRunning.size < jobsAtMost))
      room = await Promise.race([cpusIdle(forMs), ...jobsRunning.values()]);
    let job = 0;
    while (jobsRunning.has(job)) job++;
    const end = () => jobsRunning.delete(job) && false;
    jobsRunning.set(job, start(group, job).then(end));
    room = false;
  }
  await Promise.all(jobsRunning.values());
}

const { values: options, positionals: paths } = scriptFlags(import.meta.url, {
  allowPositionals: true,
  options: {
    suite: { type: 'string', multiple: true, default: ['quick', 'long'] },
    jobs: { type: 'string' },
    repeat: { type: 'string', default: '1' },
    'like-macos': { type: 'boolean' },
  },
});
const filesOf = (path) => (statSync(path).isFile() ? [path] : [...testFiles(path, options.suite)]);
// slow tests, clusters and kubelets take longest: they start first, and the quick files run beside them
const rankOf = (file) =>
  isSlow(file) || waitsLong(file) ? -1 : isEndToEnd(file) ? 0 : file.startsWith('node/kubelet/') ? 1 : 2;
const wanted = [...new Set((paths.length > 0 ? paths : [root]).flatMap(filesOf))]
  .map((file) => relative(root, file))
  .sort((a, b) => rankOf(a) - rankOf(b) || (a < b ? -1 : 1));
if (options['like-macos']) Object.assign(environment, likeMacos());
const leftOut = process.platform === 'linux' && !options['like-macos'] ? [] : wanted.filter(needsLinux);
for (const file of leftOut) console.log(`     skipped: ${file} needs Linux`);
const files = wanted.filter((file) => !leftOut.includes(file));
const total = { passed: 0, failed: 0, skipped: leftOut.length, cpuMs: 0 };

function report(result) {
  total.passed += result.passed;
  total.failed += result.failed;
  total.skipped += result.skipped.length;
  total.cpuMs += result.cpuMs ?? 0;
  const mark = result.failed > 0 ? 'FAIL' : 'ok  ';
  const cpu = result.cpuMs === undefined ? '' : `, ${result.cpuMs} ms of CPU time`;
  console.log(`${mark} ${result.name}  ${result.passed} passed, ${result.failed} failed  ${result.ms} ms${cpu}`);
  for (const name of result.skipped) console.log(`     skipped: ${name}`);
  for (const text of result.measured) console.log(`     ${text}`);
  if (result.failed > 0) console.log(withSourcePositions(root, withoutPassed(result.output)).replace(/^/gm, '     '));
}

if (files.some(startsClusters)) {
  // build once here, so that `kuorum` need not check for changed sources. That check doubles a quick command's time
  await build();
  environment.KUORUM_NO_BUILD = '1';
}
const compiled = await compileTests(root, files);
const groups = groupTests(root, files, startsClusters).map((group) => ({
  name: nameOf(group),
  files: group,
  program: programOf(group, compiled),
}));
const rounds = Number(options.repeat);
const jobs = Number(options.jobs) || undefined;
for (let round = 1; round <= rounds; round++) {
  if (rounds > 1) console.log(`round ${round} of ${rounds}`);
  await runAll(groups, jobs, async (group, job) => report(await run(group, job)));
}
if (total.cpuMs > 0) console.log(`${Math.round(total.cpuMs / 1000)} s of CPU time`);
console.log(`${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
process.exit(total.failed > 0 || total.passed + total.skipped === 0 ? 1 : 0);
