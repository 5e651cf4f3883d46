/**
 * `npm run bench -- [NAME] [FLAGS]` runs a benchmark, by default that of the store.
 * Each benchmark lists its flags at the top of its file. The benchmarks used by `npm run figures` also take `--out
 * FILE`, which saves the results of every round.
 */
import { refuseUsage } from '../../base/testing/script-flags.ts';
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
  process.env['KUORUM_BENCH_OUT'] = process.argv.splice(outAt, 2)[1] ?? refuseUsage('--out needs a file');
await import(`./${file}`);
