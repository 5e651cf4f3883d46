import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { numbered, repeat } from '../../bench/load/generate.ts';
import { median } from '../../bench/report/median.ts';
import { StoreProcesses } from '../../bench/targets/store-processes.ts';
import { failLeader } from '../../bench/workloads/kill-leader.ts';
import { buildOnce } from '../../testing/local-cluster.ts';

/**
 * The median outage may last the case's `medianMs` plus the time that this many normal writes take. A busy machine,
 * where writes are slower, thus gets a higher limit.
 */
const extraWrites = 100;
t.setTimeout(700_000); // only catches a hang; busy machines are slow

const cases = [
  { fault: 'kill', tries: 5, medianMs: 900, reason: 'peer connection closed' },
  { fault: 'stop', tries: 3, medianMs: 600, reason: 'leadership transfer: the leader stops' },
  { fault: 'pause', tries: 3, medianMs: 2500, reason: 'election timeout' },
] as const;

async function outage(group: StoreProcesses, { fault }: (typeof cases)[number]) {
  const leader = await group.healthy();
  const survivors = group.members.filter((member) => member !== leader);
  const put = numbered((number) => survivors[number % 2]!.client.put({ key: Buffer.from('usual') }));
  const writeMs = (await repeat(put, 40, 2)).latencies.percentile(0.5);
  const sinceMs = systemClock.nowMs();
  const { failover } = await failLeader(group, { fault, perSecond: 100, afterMs: 200, durationMs: 2000 });
  const reasons = survivors
    .flatMap((member) => group.logSince(member, sinceMs))
    .filter(({ msg }) => /leads term \d+$/.test(msg))
    .map((line) => line['reason']);
  return { ms: failover.outageMs ?? Infinity, lost: failover.lost, writeMs, reasons };
}

void t.test(
  'a three-member store accepts writes soon after its leader fails, and logs why the leader changed',
  async (t) => {
    buildOnce();
    const group = await StoreProcesses.start('kuorum', 3);
    t.teardown(() => group.stop());
    for (const one of cases) {
      const { fault, tries, medianMs, reason } = one;
      const seen = [];
      for (let i = 0; i < tries; i++) seen.push(await outage(group, one));
      const boundMs = Math.round(medianMs + extraWrites * median(seen.map(({ writeMs }) => writeMs)));
      t.comment(`${fault}: ${seen.map(({ ms }) => Math.round(ms)).join(', ')} ms`);
      t.ok(median(seen.map(({ ms }) => ms)) <= boundMs, `${fault}: median at most ${boundMs} ms`, { seen });
      t.equal(Math.max(...seen.map(({ lost }) => lost)), 0, `${fault}: no acknowledged write is lost`);
      const explained = seen.filter(({ reasons }) => reasons.includes(reason));
      t.ok(explained.length * 2 > tries, `${fault}: logged as ${reason}`, { seen });
    }
  },
);
