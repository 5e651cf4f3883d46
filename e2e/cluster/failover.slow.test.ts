import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { sleep, systemClock } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { SteadyWriter } from '../../bench/compare/store/steady-writer.ts';
import { StoreProcesses } from '../../bench/targets/store-processes.ts';
import type { StoreMember } from '../../bench/targets/store-processes.ts';

/**
 * Bounds that a busy machine keeps and that tell nevertheless: without the early election, or the handover, it would
 * take more than the election timeout of a second. What else there is to do takes as long as so many writes, on any
 * machine. `npm run bench -- failover` measures.
 */
const writesBesides = 100;
t.setTimeout(700_000); // for a file that hangs; busy machines are slow
const timeoutMs = 120_000;
const logTimeoutMs = 10_000;

interface Case {
  readonly name: string;
  readonly tries: number;
  readonly medianMs: number;
  readonly reason: RegExp;
  readonly strike: (group: StoreProcesses, leader: StoreMember) => Promise<void>;
}

const cases: readonly Case[] = [
  {
    name: 'kill -9 of the leader',
    tries: 5,
    medianMs: 900,
    reason: /^peer connection closed$/,
    strike: (group, leader) => group.signal(leader, 'SIGKILL'),
  },
  {
    name: 'SIGTERM to the leader',
    tries: 3,
    medianMs: 600,
    reason: /^leadership transfer: the leader stops$/,
    strike: (group, leader) => group.signal(leader, 'SIGTERM'),
  },
  {
    name: 'SIGSTOP of the leader',
    tries: 3,
    medianMs: 2500,
    reason: /^election timeout$/,
    strike: (_, leader) => Promise.resolve(void leader.process.kill('SIGSTOP')),
  },
];

async function untilWritten(writers: readonly SteadyWriter[], sinceMs: number): Promise<number> {
  for (; systemClock.monotonicMs() < sinceMs + timeoutMs; await sleep(2)) {
    const ends = writers.map((writer) => writer.firstAfter(sinceMs)).filter((end) => end !== undefined);
    if (ends.length > 0) return Math.min(...ends) - sinceMs;
  }
  throw new Error(`no write within ${timeoutMs} ms`);
}

/** The reasons that members log for their new leader: until one is as expected, or for a while. */
async function reasonsSince(
  group: StoreProcesses,
  members: readonly StoreMember[],
  sinceWallMs: number,
  expected: RegExp,
): Promise<string[]> {
  const logged = (): string[] =>
    members
      .flatMap((member) => group.logSince(member, sinceWallMs))
      .filter(({ msg }) => /leads term \d+$/.test(msg))
      .map((line) => String(line['reason']));
  const isThere = (): boolean => logged().some((reason) => expected.test(reason));
  await eventually('it is logged', isThere, logTimeoutMs).catch(() => {}); // the test says what there is instead
  return logged();
}

const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;

interface Outage {
  /** without writes through the survivors */
  readonly ms: number;
  /** the duration of a write before */
  readonly writeMs: number;
  readonly reasons: readonly string[];
}

async function outage(group: StoreProcesses, { strike, reason }: Case): Promise<Outage> {
  const leader = await group.healthy();
  const survivors = group.members.filter((member) => member !== leader);
  const writers = survivors.map(({ client, name }) => new SteadyWriter(client, `failover/${name}`, 10, 3000));
  try {
    await eventually('all write', () => writers.every(({ acknowledged }) => acknowledged.length >= 20), timeoutMs);
    const writeMs = median(writers.flatMap(({ acknowledged }) => acknowledged.map((w) => w.endedMs - w.startedMs)));
    const sinceMs = systemClock.monotonicMs();
    const sinceWallMs = Math.floor(systemClock.nowMs());
    const struck = strike(group, leader);
    const ms = await untilWritten(writers, sinceMs);
    await struck;
    return { ms, writeMs, reasons: await reasonsSince(group, survivors, sinceWallMs, reason) };
  } finally {
    for (const writer of writers) writer.stop();
    if (leader.process.exitCode === null && leader.process.signalCode === null) leader.process.kill('SIGCONT');
    else group.restart(leader);
  }
}

void t.test(
  'a store of three accepts writes soon after its leader dies, and reports why the leader changed',
  async (t) => {
    const build = fileURLToPath(new URL('../../tools/build.mjs', import.meta.url));
    execFileSync(process.execPath, [build], { stdio: 'pipe' });
    const group = await StoreProcesses.start('kuorum', 3);
    t.teardown(() => group.stop());
    for (const one of cases) {
      const { name, tries, medianMs, reason } = one;
      const seen: Outage[] = [];
      for (let i = 0; i < tries; i++) seen.push(await outage(group, one));
      const boundMs = Math.round(medianMs + writesBesides * median(seen.map(({ writeMs }) => writeMs)));
      t.comment(`${name}: ${seen.map(({ ms }) => Math.round(ms)).join(', ')} ms`);
      t.ok(median(seen.map(({ ms }) => ms)) <= boundMs, `${name}: median at most ${boundMs} ms`, { seen });
      const explained = seen.filter(({ reasons }) => reasons.some((text) => reason.test(text)));
      t.ok(explained.length * 2 > tries, `${name}: logged as ${reason}`, { seen });
    }
  },
);
