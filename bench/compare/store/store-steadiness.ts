/**
 * Checks that a three-member store holds no needless elections under full write load, even if an fsync sometimes takes
 * 500 ms. Counts leader changes, and measures the gaps between the heartbeats that followers receive.
 * Run: npm run bench -- steadiness [--minutes 10] [--fault '0.2%sleep("500ms")'] [--connections 8] [--streams 16]
 *
 * The fault point walBeforeSync of each member (GOFAIL_HTTP) simulates the slow disk.
 */
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { generate } from '../../load/generate.ts';
import { connect, targetOf } from '../../targets/store-target.ts';
import { puts } from '../../workloads/store-calls.ts';
import { StoreProcesses } from '../../targets/store-processes.ts';

const members = 3;
const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    minutes: { type: 'string', default: '10' },
    fault: { type: 'string', default: '0.2%sleep("500ms")' },
    connections: { type: 'string', default: '8' },
    streams: { type: 'string', default: '16' },
  },
});
const seconds = Math.round(Number(flags.minutes) * 60);

/** Sends puts to all members as fast as they answer. */
async function load(group: StoreProcesses): Promise<{ perSecond: number; failed: number }> {
  const target = { ...(await targetOf(group)), urls: group.members.map(({ clientUrl }) => clientUrl) };
  const clients = await connect(target, members * Number(flags.connections));
  let failed = 0;
  const onEnd = (_dueMs: number, _endMs: number, error: Error | undefined): void => void (error && failed++);
  const pace = { inFlight: clients.length * Number(flags.streams) };
  const done = await generate(await puts()(clients, target.prefix), pace, { durationMs: seconds * 1000, onEnd });
  for (const client of clients) client.close();
  return { perSecond: done.calls / done.seconds, failed };
}

const compactEveryMs = 10_000;
const keptRevisions = 300_000;

/**
 * Compacts the store periodically until `ending` aborts. Without compaction, the database would reach its 2 GiB quota
 * within five minutes.
 */
async function compactNowAndThen(group: StoreProcesses, ending: AbortSignal): Promise<void> {
  while (!ending.aborted) {
    await sleep(compactEveryMs, systemClock, ending).catch(() => {});
    const { client } = group.members[0]!;
    try {
      const { header } = await client.status();
      const revision = (header?.revision ?? 0) - keptRevisions;
      if (revision > 0) await client.call('KV/Compact', { revision });
    } catch {
      // try again in the next round
    }
  }
}

const group = await StoreProcesses.start('kuorum', members, { env: { GOFAIL_HTTP: '127.0.0.1:0' } });
try {
  await group.healthy();
  const before = await Promise.all(group.members.map(({ client }) => client.status()));
  await Promise.all(group.members.map((member) => group.arm(member, 'walBeforeSync', flags.fault)));
  const beganMs = systemClock.nowMs();
  const ending = new AbortController();
  const compacting = compactNowAndThen(group, ending.signal);
  const { perSecond, failed } = await load(group);
  ending.abort();
  await compacting;
  const endedMs = systemClock.nowMs();
  await Promise.all(group.members.map((member) => group.arm(member, 'walBeforeSync', 'off')));
  const after = await Promise.all(group.members.map(({ client }) => client.status()));
  const lines = group.members.map((member) => group.logSince(member, beganMs).filter(({ atMs }) => atMs <= endedMs));
  const count = (pattern: RegExp): number => lines.flat().filter(({ msg }) => pattern.test(msg)).length;
  const rows = {
    'seconds of load': Math.round((endedMs - beganMs) / 1000),
    'puts a second': Math.round(perSecond),
    'puts applied': Math.max(...after.map(({ header }) => header?.revision ?? 0)),
    'alarms raised': after.flatMap(({ errors }) => errors).length,
    'puts failed': failed,
    'fsyncs of 500 ms': count(/^fault point/),
    'changes of term': Math.max(...after.map(({ raftTerm }) => raftTerm)) - Math.max(...before.map((s) => s.raftTerm)),
    'leaders lost': count(/^no leader now/),
    campaigns: count(/^campaigning/),
    'pauses of a process': count(/did not run for a while/),
    'late heartbeats': count(/^heartbeat is late/),
    'longest gap between heartbeats, ms': Math.max(
      0,
      ...lines.flat().map((line) => (line.msg.startsWith('heartbeat is late') ? Number(line['gapMs']) : 0)),
    ),
  };
  console.table(rows);
  for (const line of lines.flat().filter(({ msg }) => /leader now|leads term|campaigning|handing/.test(msg)))
    console.log(line);
} finally {
  await group.stop();
}
