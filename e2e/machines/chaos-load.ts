/**
 * Runs the clients and checks of `kuorum chaos`. chaos.ts starts it in the network namespace of a machine that can
 * reach all replicas. Each line on stdin names a replica that is restarting. The run ends when stdin closes.
 */
import { createInterface } from 'node:readline';
import { print } from '../../base/print.ts';
import { seededRandom } from '../../base/random.ts';
import { checkRun } from '../../chaos/judge/check-run.ts';
import { checkMemberHistories, memberStates } from '../../chaos/judge/member-histories.ts';
import { Load } from '../../chaos/load/load.ts';
import { availabilityOf, tooLong } from '../../chaos/report/availability.ts';
import { allReplicas, loadState } from '../../cluster/files.ts';

const [dataDir = '', seed = '', periodMs = ''] = process.argv.slice(2);
const own = loadState(dataDir);
const starts = new Map<string, number>();
const cluster = {
  layout: { ...own, replicas: allReplicas(own).slice(own.replicas.length) },
  restartCountOf: (name: string): number => starts.get(name) ?? 0,
};
const load = await Load.start({
  cluster,
  random: seededRandom(Number(seed)),
  clients: 4,
  periodMs: Number(periodMs),
  auth: false,
});
print('the load runs');
for await (const name of createInterface({ input: process.stdin })) starts.set(name, cluster.restartCountOf(name) + 1);

const endMs = load.activity.nowMs();
const problems = await load.finish();
const { states, problems: apart } = await memberStates(cluster);
const compacted = Math.max(0, ...states.map(({ compactRevision }) => compactRevision));
const histories = await checkMemberHistories(cluster, load.truth.records, compacted);
const { violations, checked } = checkRun(load, states);
const outages = Object.entries(load.activity.done).flatMap(([api, done]) => tooLong(api, availabilityOf(done, endMs)));
const all = [
  ...problems,
  ...apart,
  ...outages,
  ...[...histories, ...violations].map(({ checker, text }) => `${checker}: ${text}`),
];
print(`checked ${JSON.stringify(checked)}\n${all.join('\n') || 'no violation'}`);
process.exit(all.length === 0 ? 0 : 1);
