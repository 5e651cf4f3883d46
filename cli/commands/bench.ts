import { accessSync, constants, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { makeFolderSync } from '../../base/files/make-folder.ts';
import { flagOf } from '../../base/text/flag-of.ts';
import { abortOnEndSignals } from '../../base/system/end-signals.ts';
import { killDescendantsOnExit } from '../../base/system/kill-descendants.ts';
import { ignoreOutputErrors, print } from '../../base/print.ts';
import { programPaths } from '../../base/system/programs.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { htmlReport } from '../../bench/report/html-report.ts';
import { textReport } from '../../bench/report/text-report.ts';
import { runBench, versionOf, type BenchOptions } from '../../bench/run/run-bench.ts';
import { storeAddress, urlOf, type StoreOptions } from '../backup/store-connection.ts';
import { clusterOf } from '../choice/kube-access.ts';
import { isClosedOutput } from '../failed-output.ts';
import { removeOldResult } from '../remove-old-result.ts';
import { durationMsOf } from './describe-command.ts';

export interface BenchFlags extends StoreOptions {
  readonly replicas?: string;
  readonly only?: 'store' | 'api';
  readonly against?: string;
  readonly killLeader?: boolean;
  readonly duration: string;
  readonly once?: boolean;
  readonly insecureSkipTlsVerify?: boolean;
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly image?: string;
  readonly report?: string;
  readonly output?: 'json';
}

const durationMsMin = 100;
const durationMsMax = 60_000;
const rounds = 3;
const interrupted = 130;

/** Throws if a flag would have no effect. */
function checkCombination(flags: BenchFlags, isExternal: boolean): void {
  const refuse = (isWrong: boolean, names: readonly (keyof BenchFlags)[], why: string): void => {
    const given = names.find((name) => flags[name] !== undefined);
    if (isWrong && given !== undefined) throw new UserError(`${flagOf(given)} ${why}`);
  };
  const forTemporary = 'is for temporary clusters, not for --endpoints or --kubeconfig';
  refuse(isExternal, ['replicas', 'only', 'against', 'killLeader'], forTemporary);
  refuse(flags.only === 'api', ['against', 'killLeader'], 'is for the store, which --only api does not measure');
  const ofStore = ['cacert', 'cert', 'key', 'insecureSkipTlsVerify', 'user', 'password'] as const;
  refuse(flags.endpoints === undefined, ofStore, 'needs --endpoints');
  refuse((flags.kubeconfig ?? flags.context) === undefined, ['image'], 'needs --kubeconfig');
}

function sizesOf({ replicas = '3', killLeader }: BenchFlags): number[] {
  if (!/^ *[1357] *(, *[1357] *)*$/.test(replicas)) {
    throw new UserError(`--replicas must be 1, 3, 5 or 7, or several of them such as 1,3,5, not "${replicas}"`);
  }
  const sizes = [...new Set(replicas.split(',').map(Number))];
  if (killLeader === true && sizes.every((size) => size === 1))
    throw new UserError('--kill-leader needs 3 replicas or more');
  return sizes;
}

function etcdProgram(name: string): string {
  const program = name.includes('/') ? resolve(name) : programPaths(name)[0];
  if (program === undefined)
    throw new UserError(`--against: ${name} is not in PATH. Install etcd, or give the path of its binary`);
  try {
    if (versionOf(program).startsWith('etcd Version')) return program;
  } catch (error) {
    throw new UserError(`--against: ${program} does not run: ${messageOf(error).split('\n')[0]}`);
  }
  throw new UserError(`--against: ${program} is not etcd's server`);
}

function storeOf(flags: BenchFlags): BenchOptions['store'] {
  if (flags.endpoints === undefined) return undefined;
  const { endpoints, tls, user } = storeAddress(flags, '');
  // as in etcdctl, --insecure-skip-tls-verify turns TLS on, just as a CA does
  const urls = endpoints.map((endpoint) => urlOf(endpoint, flags.insecureSkipTlsVerify ? { ca: '' } : tls));
  const invalid = urls.find((url) => !URL.canParse(url));
  if (invalid !== undefined) throw new UserError(`--endpoints: "${invalid}" is not a URL`);
  return { urls, access: { tls, user, trustsAnybody: flags.insecureSkipTlsVerify } };
}

/** Returns the command line without the password, because reports get shared. */
function commandOf(flags: BenchFlags): string {
  const shown = { ...flags, user: flags.user?.split(':')[0], password: undefined };
  const args = Object.entries(shown).flatMap(([name, value]) =>
    value === undefined ? [] : [flagOf(name), ...(typeof value === 'string' ? [shellQuote(value)] : [])],
  );
  return ['kuorum bench', ...args].join(' ');
}

export function benchOptionsOf(flags: BenchFlags): Omit<BenchOptions, 'signal' | 'progress'> {
  const { kubeconfig, context, only, against, image = 'registry.k8s.io/pause:3.10' } = flags;
  const hasCluster = (kubeconfig ?? context) !== undefined;
  const isExternal = hasCluster || flags.endpoints !== undefined;
  checkCombination(flags, isExternal);
  const sizes = isExternal ? [] : sizesOf(flags);
  const durationMs = durationMsOf('--duration', flags.duration);
  if (durationMs < durationMsMin || durationMs > durationMsMax) {
    throw new UserError(
      `--duration must be from ${durationMsMin}ms to ${durationMsMax / 1000}s, not "${flags.duration}"`,
    );
  }
  return {
    command: commandOf(flags),
    durationMs,
    rounds: flags.once === true ? 1 : rounds,
    storeSizes: only === 'api' ? [] : sizes,
    clusterSizes: only === 'store' ? [] : sizes,
    etcd: against === undefined ? undefined : etcdProgram(against),
    killsLeader: flags.killLeader === true,
    store: storeOf(flags),
    cluster: hasCluster ? clusterOf({ kubeconfig, context }).config : undefined,
    image,
  };
}

/** Creates the report folder and removes an old report. Call it first, so that a bad path fails early. */
function reportFolder(path: string): string {
  return withErrorPrefix('--report', () => {
    makeFolderSync(path);
    accessSync(path, constants.W_OK);
    for (const name of ['report.html', 'report.json']) removeOldResult(join(path, name));
    return resolve(path);
  });
}

export async function bench(flags: BenchFlags): Promise<void> {
  const options = benchOptionsOf(flags);
  const folder = flags.report === undefined ? undefined : reportFolder(flags.report);
  const progress = (line: string): void => void process.stderr.write(`${line}\n`);
  ignoreOutputErrors();
  process.stdout.on('error', (error) => {
    if (isClosedOutput(error)) return;
    progress(`kuorum: cannot write the result: ${error.message}`);
    process.exitCode = 1;
  });
  const signal = abortOnEndSignals((name) => new UserError(`interrupted by ${name}`, interrupted));
  killDescendantsOnExit(interrupted);
  signal.addEventListener('abort', () => progress('removing what the run has created'));
  const result = await runBench({ ...options, signal, progress });
  if (result.measurements.length === 0) signal.throwIfAborted();
  const json = JSON.stringify(result, null, 2);
  print(flags.output === 'json' ? json : `\n${textReport(result)}`);
  if (folder !== undefined) {
    writeFileSync(join(folder, 'report.html'), htmlReport(result));
    writeFileSync(join(folder, 'report.json'), `${json}\n`);
    progress(`Report: ${join(folder, 'report.html')}`);
  }
  signal.throwIfAborted();
  const hasFailed =
    result.leftovers.length > 0 ||
    [result, ...result.measurements].some(({ error }) => error !== undefined) ||
    result.failovers.some(({ lost, outageMs }) => lost > 0 || outageMs === undefined);
  if (hasFailed) process.exitCode = 1;
}
