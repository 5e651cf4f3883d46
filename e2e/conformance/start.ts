/**
 * Starts a Kuorum cluster, runs the Kubernetes conformance suite against it, and removes the cluster:
 *
 *     npm run conformance                                        the tests that can pass on simulated nodes
 *     npm run conformance -- --containers --focus sig-node       the sig-node tests that need real containers
 *     npm run conformance -- --set all --left --lanes 8          the non-conformance test sets, resuming an earlier run
 *     npm run conformance -- --list                              prints the test names, and runs nothing
 *
 * docs/reference/conformance.md describes all options. obstacles.ts lists the tests that need real containers, and
 * sets.ts defines the sets of other Kubernetes e2e tests, which are not part of the conformance suite.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { scriptFlags } from '../../base/testing/script-flags.ts';
import { print } from '../../base/print.ts';
import { systemClock } from '../../base/clock.ts';
import { goDurationMs } from '../../base/time/go-duration.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { startCluster } from '../../testing/local-cluster.ts';
import { findPeer } from '../../testing/peers.ts';
import { buildHydrophoneImages, hydrophoneOutcomes, hydrophonePrograms, runHydrophone } from './hydrophone.ts';
import { runInLanes } from './lanes.ts';
import { obstacleOf } from './obstacles.ts';
import { containerdClusterMissing, startContainerdCluster } from './containerd-cluster.ts';
import { missingImagePrograms } from './images.ts';
import { addonPrograms } from '../testing/upstream/kubeadm-addons.ts';
import { startOwnCluster } from './own-cluster.ts';
import { areaOf, countOutcomes, hasRun, mergeOutcomes, parseReport, summaryOf, tableOf } from './report.ts';
import type { TestOutcome } from './report.ts';
import type { RunningCluster } from './running-cluster.ts';
import { setNames, setOf, whyUnsupported } from './sets.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    focus: { type: 'string', default: '' },
    feature: { type: 'string' },
    set: { type: 'string' },
    skip: { type: 'string' },
    all: { type: 'boolean', default: false },
    containers: { type: 'boolean', default: false },
    hydrophone: { type: 'boolean', default: false },
    runtime: { type: 'string', default: 'oci' },
    proxy: { type: 'string' },
    dns: { type: 'string' },
    list: { type: 'boolean', default: false },
    merge: { type: 'boolean', default: false },
    left: { type: 'boolean', default: false },
    lanes: { type: 'string', default: '1' },
    kubeconfig: { type: 'string' },
    kubectl: { type: 'string' },
    timeout: { type: 'string', default: '24h' },
    out: { type: 'string' },
    save: { type: 'boolean', default: false },
  },
});

const sets = flags.set === 'all' ? setNames : flags.set?.split(',');
// Hydrophone's pod needs real containers
const withContainers = flags.containers || flags.hydrophone || sets !== undefined;
const onContainerd = flags.runtime === 'containerd';
const { proxy = onContainerd ? 'kube-proxy' : 'kuorum', dns = onContainerd ? 'coredns' : 'kuorum' } = flags;
const addons = (['kube-proxy', 'coredns'] as const).filter((name) => name === proxy || name === dns);
const root = fileURLToPath(new URL('../..', import.meta.url));
const date = new Date(systemClock.nowMs()).toISOString().slice(0, 10);
const resultName = `${sets ? 'beyond-' : ''}conformance${process.getuid?.() === 0 ? '' : '-ordinary-user'}.json`;
/** The result file lists each test, so that a run can resume; git ignores its folder */
const out = flags.out ?? join(root, 'bench', 'runs', resultName);
const timeoutMs = goDurationMs(flags.timeout);
const endMs = systemClock.monotonicMs() + (timeoutMs ?? 0);
const secondsLeft = (): number => Math.ceil((endMs - systemClock.monotonicMs()) / 1000);
const logs = mkdtempSync(join(tmpdir(), 'kuorum-conformance-'));

/** True if the test belongs in the result file: conformance tests by default, else those of --feature or any set. */
const isListed = (name: string): boolean =>
  sets ? setOf(name) !== undefined : name.includes(flags.feature ? `[Feature:${flags.feature}]` : '[Conformance]');

/** Runs the named tests and returns their results. Without `run`, it only lists the tests, in a dry run. */
async function runTests(
  program: string,
  run?: { kubeconfig: string; names: readonly string[] },
): Promise<TestOutcome[]> {
  const folder = mkdtempSync(join(logs, 'run-'));
  const log = join(folder, 'log');
  const report = join(folder, 'report.json');
  // some tests need the kubectl of the suite's release
  const kubectl = flags.kubectl ?? [join(dirname(program), 'kubectl')].find(existsSync) ?? findPeer('kubectl');
  const args = [
    '--provider=skeleton',
    '--num-nodes=2',
    '--dump-logs-on-failure=false',
    `--ginkgo.focus=${run?.names.map((name) => ` ${escaped(name)}$`).join('|') ?? '.'}`,
    `--ginkgo.timeout=${Math.max(secondsLeft(), 1)}s`,
    '--ginkgo.no-color',
    `--ginkgo.json-report=${report}`,
    ...(kubectl === undefined ? [] : [`--kubectl-path=${kubectl}`]),
    ...(run === undefined ? ['--ginkgo.dry-run'] : [`--kubeconfig=${run.kubeconfig}`]),
  ];
  const output = openSync(log, 'w');
  await once(spawn(program, args, { cwd: folder, stdio: ['ignore', output, output] }), 'close');
  closeSync(output);
  const text = existsSync(report) ? readFileSync(report, 'utf8') : '';
  if (text === '') {
    const message = `e2e.test wrote no report: see ${log}`;
    if (run === undefined) throw new Error(message);
    // a test can crash its e2e.test process; do not throw, so that the parallel processes keep running
    print(message);
    process.exitCode = 1;
    return [];
  }
  const outcomes = parseReport(text, isListed);
  rmSync(report); // the report takes 10 MB, because it lists all tests of e2e.test
  return outcomes;
}

const jsonOf = (value: object): string => `${JSON.stringify(value, null, 1)}\n`;
const escaped = (name: string): string => name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** Returns the results of earlier runs from the file. */
const knownOutcomes = (): TestOutcome[] =>
  existsSync(out) ? (JSON.parse(readFileSync(out, 'utf8')) as { tests: TestOutcome[] }).tests : [];

/** Returns the outcome for a test that has not run. It has a reason if the test needs containers or is unsupported. */
function notRun({ name }: TestOutcome): TestOutcome {
  const reason = sets ? whyUnsupported(name) : obstacleOf(name)?.why;
  return reason === undefined
    ? { name, outcome: 'left' }
    : { name, outcome: sets ? 'unsupported' : 'container', reason };
}

/** True if the user has selected the test and the cluster can run it. */
function isWanted({ name, outcome }: TestOutcome): boolean {
  const suits = sets
    ? sets.includes(setOf(name) ?? '') && (flags.all || whyUnsupported(name) === undefined)
    : flags.all || flags.feature !== undefined || (obstacleOf(name) !== undefined) === flags.containers;
  const skips = flags.skip !== undefined && new RegExp(flags.skip).test(name);
  const isDone = flags.left && (outcome === 'passed' || outcome === 'skipped');
  return suits && !skips && !isDone && new RegExp(flags.focus).test(name);
}

/** Returns why the chosen cluster cannot start here, or undefined. */
function clusterMissing(): string | undefined {
  if (!withContainers) return undefined;
  const missing = [
    ...missingImagePrograms(),
    ...(flags.hydrophone ? hydrophonePrograms : []).filter((name) => findPeer(name) === undefined),
    ...(addons.length > 0 ? addonPrograms : []).filter((name) => findPeer(name) === undefined),
  ];
  if (missing.length > 0) return `missing programs: ${missing.join(', ')} (npm run peers -- debian conformance)`;
  return onContainerd ? containerdClusterMissing() : undefined;
}

const hasOnlyLoopback = (): boolean =>
  Object.values(networkInterfaces())
    .flat()
    .every((each) => each?.internal ?? true);

/**
 * Runs this program again in a new network namespace, so that containers and tests cannot reach other machines, and no
 * firewall rules remain afterwards. Ordinary users cannot create a network namespace, but their clusters do not change
 * this machine's network anyway.
 */
async function againInOwnNetwork(): Promise<number> {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const script = 'ip link set lo up && exec "$0" "$@"';
  const child = spawn('unshare', ['--net', 'sh', '-c', script, ...command], { stdio: 'inherit' });
  const ignore = (): void => {}; // the child handles Ctrl-C itself
  process.on('SIGINT', ignore);
  const [code] = (await once(child, 'close')) as [number | null];
  return code ?? 2;
}

async function startWanted(): Promise<RunningCluster> {
  if (withContainers) return await (onContainerd ? startContainerdCluster({ addons }) : startOwnCluster(addons));
  const cluster = await startCluster({ replicas: 1, nodes: 2, lease: '60s' });
  return { kubeconfig: cluster.kubeconfig, close: () => cluster.destroy() };
}

/** Runs the tests, and passes the results of each e2e.test process to `record`. */
async function runOn(
  program: string,
  kubeconfig: string,
  names: readonly string[],
  record: (outcomes: readonly TestOutcome[]) => void,
): Promise<void> {
  print(`${names.length} tests; output of e2e.test: ${logs}`);
  // do not exit on Ctrl-C: e2e.test gets it too, and must write its report before we stop the cluster
  let isInterrupted = false;
  const interrupt = (): void => void (isInterrupted = true);
  process.on('SIGINT', interrupt);
  await runInLanes(names, {
    count: Number(flags.lanes),
    run: async (batch) => record(await runTests(program, { kubeconfig, names: batch })),
    isStopped: () => isInterrupted || secondsLeft() <= 0,
  });
  process.off('SIGINT', interrupt);
}

/** Runs the whole suite with Hydrophone, as for certifying a distribution. */
async function runByHydrophone(): Promise<TestOutcome[]> {
  const folder = logs;
  const cluster = await startOwnCluster(addons, buildHydrophoneImages);
  try {
    print(`output of Hydrophone: ${join(folder, 'hydrophone.log')}`);
    const { kubeconfig } = cluster;
    const code = await runHydrophone({
      kubeconfig,
      folder,
      lanes: Number(flags.lanes),
      focus: flags.focus || undefined,
    });
    print(`Hydrophone ended with ${code}`);
    return hydrophoneOutcomes(folder);
  } finally {
    await cluster.close();
  }
}

function printOutcome({ name, outcome, seconds, reason }: TestOutcome): void {
  print(`${outcome.padEnd(7)} ${`${seconds ?? 0} s`.padStart(8)}  ${name}`);
  if (reason !== undefined) print(`${' '.repeat(18)}${reason}`);
}

/** Runs the selected tests, and writes the result file after each batch. Resolves with the exit code. */
async function runSelected(program: string): Promise<number> {
  const keeps = flags.merge || flags.left || sets !== undefined;
  let tests = mergeOutcomes(keeps ? knownOutcomes() : [], (await runTests(program)).map(notRun));
  const wanted = tests.filter(isWanted);
  // tests that have not run yet come first
  const names = wanted.sort((a, b) => Number(hasRun(a.outcome)) - Number(hasRun(b.outcome))).map(({ name }) => name);
  if (flags.list) {
    for (const name of names) print(name);
    return 0;
  }
  const suite = execFileSync(program, ['--version'], { encoding: 'utf8' }).trim();
  const commit = execFileSync('git', ['rev-parse', '--short', 'HEAD'], { cwd: root, encoding: 'utf8' }).trim();
  const place = withContainers ? { containers: true as const, commit } : { commit };
  let hasFailed = false;
  const record = (outcomes: readonly TestOutcome[]): void => {
    const ran = outcomes.filter(({ outcome }) => hasRun(outcome)).map((each) => ({ ...each, ...place }));
    ran.forEach(printOutcome);
    hasFailed ||= ran.some(({ outcome }) => outcome === 'failed');
    const byName = new Map(ran.map((each) => [each.name, each]));
    tests = tests.map((each) => byName.get(each.name) ?? each);
    mkdirSync(dirname(out), { recursive: true });
    writeWholeSync(out, jsonOf({ date, suite, counts: countOutcomes(tests), tests }));
  };
  record([]);
  if (flags.hydrophone) record(await runByHydrophone());
  else if (flags.kubeconfig !== undefined) await runOn(program, flags.kubeconfig, names, record);
  else if (names.length > 0) {
    const cluster = await startWanted();
    try {
      await runOn(program, cluster.kubeconfig, names, record);
    } finally {
      await cluster.close();
    }
  }
  for (const row of tableOf(tests, sets ? setOf : areaOf)) print(row);
  print(`written: ${out}`);
  if (flags.save)
    writeWholeSync(join(root, 'bench', 'results', resultName), jsonOf({ date, suite, ...summaryOf(tests) }));
  return Number(hasFailed);
}

const program = findPeer('e2e.test');
if (program === undefined) throw new Error('e2e.test is not installed. Run npm run peers -- conformance');
if (!['oci', 'containerd'].includes(flags.runtime)) throw new Error('--runtime must be oci or containerd');
if (!['kuorum', 'kube-proxy'].includes(proxy)) throw new Error('--proxy must be kuorum or kube-proxy');
if (!['kuorum', 'coredns'].includes(dns)) throw new Error('--dns must be kuorum or coredns');
if (timeoutMs === undefined) throw new Error('--timeout must be a duration such as 90m');
if (!(Number(flags.lanes) >= 1)) throw new Error('--lanes must be at least 1');
if (sets?.some((set) => !setNames.includes(set))) throw new Error(`--set takes all, or some of ${setNames.join(',')}`);
const startsContainers = withContainers && !flags.list && flags.kubeconfig === undefined;
const missing = startsContainers ? clusterMissing() : undefined;
if (missing !== undefined) throw new Error(`cannot run real containers: ${missing}`);
if (startsContainers && process.getuid?.() === 0 && !hasOnlyLoopback()) process.exitCode = await againInOwnNetwork();
else if ((await runSelected(program)) !== 0) process.exitCode = 1;
