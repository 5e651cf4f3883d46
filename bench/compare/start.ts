/**
 * `npm run bench -- [NAME] [FLAGS]` runs a benchmark, by default that of the store.
 * Each benchmark lists its flags at the top of its file. The benchmarks used by `npm run figures` also take `--out
 * FILE`, which saves the results of every round.
 */
import { spawnSync } from 'node:child_process';
import { accessSync, closeSync, constants, existsSync, mkdtempSync, openSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { messageOf } from '../../base/message-of.ts';
import { endSignals } from '../../base/system/end-signals.ts';
import { killDescendantsOnExit } from '../../base/system/kill-descendants.ts';
import { refuseUsage } from '../../base/testing/script-flags.ts';
import { kuorumProgram } from '../../testing/local-cluster.ts';
import { measurements } from './figures/measurements.ts';

const benchmarks: Readonly<Record<string, string>> = {
  store: 'store/bench.ts',
  'store-size': 'store/store-size.ts',
  profile: 'profile/profile.ts',
  failover: 'store/failover.ts',
  steadiness: 'store/store-steadiness.ts',
  'event-loop': 'cluster/cluster-steadiness.ts',
  api: 'api/api.ts',
  controllers: 'controllers/controllers.ts',
  scheduler: 'controllers/scheduler.ts',
  size: 'cluster/size.ts',
  start: 'cluster/start.ts',
  idle: 'cluster/idle.ts',
  machines: 'cluster/between-machines.ts',
};

const interrupted = 130;

function writableFile(path: string): string {
  try {
    if (existsSync(path)) closeSync(openSync(path, 'r+'));
    else accessSync(`${dirname(path)}/`, constants.W_OK);
  } catch (error) {
    refuseUsage(`cannot write --out ${path}: ${messageOf(error)}`);
  }
  return path;
}

/** Makes the benchmark's processes and temporary folders end with this process, also after Ctrl-C or an error. */
function cleanUpOnExit(): void {
  const folder = mkdtempSync(join(tmpdir(), 'kb-')); // a short name, because the paths of unix sockets are limited
  process.env['TMPDIR'] = folder;
  killDescendantsOnExit(interrupted);
  for (const signal of endSignals) process.on(signal, () => process.exit(interrupted));
  process.on('exit', () => {
    // a cluster may have containers and mounts, which only `kuorum reset` removes
    for (const cluster of readdirSync(folder).filter((entry) => entry.startsWith('kuorum-e2e-'))) {
      const { command, args, env } = kuorumProgram(['reset', '--data-dir', join(folder, cluster)]);
      spawnSync(command, args, { env: { ...process.env, ...env } });
    }
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
}

const isNamed = process.argv[2]?.startsWith('-') === false;
const [name = 'store'] = isNamed ? process.argv.splice(2, 1) : [];
const file = benchmarks[name];
const names = Object.keys(benchmarks).join(', ');
if (file === undefined) refuseUsage(`there is no benchmark "${name}". Choose one of ${names}`);
if (!isNamed && process.argv.includes('--help')) console.log(`npm run bench -- NAME runs one of ${names}.\n`);
// only the benchmarks of `npm run figures` support `--out`. For the others it stays in argv, so their parser rejects it
const isOfFigures = Object.values(measurements).some((args) => args.startsWith(`${name} `));
const outAt = process.argv.indexOf('--out');
if (outAt > 0 && isOfFigures)
  process.env['KUORUM_BENCH_OUT'] = writableFile(process.argv.splice(outAt, 2)[1] ?? refuseUsage('--out needs a file'));
cleanUpOnExit();
await import(`./${file}`);
