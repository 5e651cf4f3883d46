/**
 * Measures the cost of new connections through the firewall rules of several proxies.
 * The proxies take short turns, and only CPU time counts, so other work on the machine hardly changes the result.
 */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { sleep, systemClock } from '../../../base/clock.ts';

const clients = 32;
const turnMs = 1000;

export interface Way {
  readonly host: string;
  readonly port: number;
  /** the output of `nft list ruleset` */
  readonly rules: string;
}

function nft(...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync('nft', args, { encoding: 'utf8', maxBuffer: 1024 ** 3 });
  if (status !== 0) throw new Error(`nft ${args.join(' ')}: ${stderr}`);
  return stdout;
}

export const currentRules = (): string => nft('list', 'ruleset');

/** Opens a connection and resets it. A reset leaves no port in TIME_WAIT, so the ports last. */
const open = ({ host, port }: Way): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ host, port });
    socket.on('connect', () => {
      socket.resetAndDestroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });

/** Returns the CPU time for a connection in microseconds: of the client, the server and the kernel's rules. */
async function turn(way: Way): Promise<number> {
  const beginMs = systemClock.monotonicMs();
  const before = process.cpuUsage();
  let count = 0;
  const run = async (): Promise<void> => {
    while (systemClock.monotonicMs() - beginMs < turnMs) {
      if (await open(way)) count++;
      else await sleep(1);
    }
  };
  await Promise.all(Array.from({ length: clients }, run));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / count;
}

/** Returns the median of all turns for each proxy. */
export async function connectionCosts(
  ways: Readonly<Record<string, Way>>,
  folder: string,
  turns: number,
): Promise<Record<string, number>> {
  const costs: Record<string, number[]> = {};
  for (let i = 0; i <= turns; i++) {
    for (const [name, way] of Object.entries(ways)) {
      const file = join(folder, 'rules.nft');
      writeFileSync(file, `flush ruleset\n${way.rules}`);
      nft('-f', file);
      const cost = await turn(way);
      if (i > 0) (costs[name] ??= []).push(cost); // skip the first turn, in which the client is still slow
    }
  }
  nft('flush', 'ruleset');
  const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1] ?? 0;
  return Object.fromEntries(Object.entries(costs).map(([name, all]) => [name, Math.round(median(all))]));
}
