/**
 * Fuzzes an API server: `npm run fuzz -- --seed 7 --minutes 10`. Prints the command that replays each failure.
 * Rounds alternate between API requests and streams (broken exec, attach and port-forward connections). To run just one
 * of the two, pass `--only requests` or `--only streams`.
 */
import { refuseUsage, scriptFlags } from '../../base/testing/script-flags.ts';
import { print } from '../../base/print.ts';
import { systemClock } from '../../base/clock.ts';
import { FuzzSession, type Failure } from './session.ts';
import { StreamSession } from './stream-session.ts';

const { values } = scriptFlags(import.meta.url, {
  options: {
    seed: { type: 'string', default: '1' },
    minutes: { type: 'string', default: '1' },
    /** the number of requests or connections in a round; each round starts a new server */
    round: { type: 'string', default: '5000' },
    only: { type: 'string' },
    /** runs only the first seed, and stops after the request or connection with this index */
    until: { type: 'string' },
  },
});

const shownMax = 2_000;
const connectionsPerCheck = 500;
const shown = (text: string): string =>
  text.length > shownMax ? `${text.slice(0, shownMax)}… (${text.length})` : text;

let seed = Number(values.seed);
let tried = 0;
let failed = 0;
const untilMs = systemClock.monotonicMs() + Number(values.minutes) * 60_000;

function report({ index, why, request }: Failure): void {
  failed++;
  const { method, path, headers, body } = request;
  process.stdout.write(
    `\n# ${shown(why)}\n  ${method} ${shown(path)} ${JSON.stringify(headers)}\n  ${shown(body?.toString() ?? '')}\n` +
      `  replay: npm run fuzz -- --only requests --seed ${seed} --until ${index}\n`,
  );
}
let current = -1;
let part = 'requests';
/** The API server runs in this process, so an uncaught error counts as a failure. */
process.on('uncaughtException', (error) => {
  print(
    `\n# an uncaught error would have crashed the process: ${error.stack}\n  replay: npm run fuzz -- --only ${part} --seed ${seed} --until ${current}`,
  );
  failed++;
});

const isTime = (): boolean => values.until !== undefined || systemClock.monotonicMs() < untilMs;
const last = values.until === undefined ? Number(values.round) - 1 : Number(values.until);

function conclude(problems: readonly string[], seen: object): void {
  for (const problem of problems) {
    failed++;
    print(`\n# at the end of the ${part} of seed ${seed}: ${shown(problem)}`);
  }
  globalThis.gc?.();
  const memoryMb = (process.memoryUsage().heapUsed / 2 ** 20).toFixed(0);
  print(`\nseed ${seed}, ${part}: ${tried} tried, ${failed} failures, ${memoryMb} MB; ${JSON.stringify(seen)}`);
}

async function requests(): Promise<void> {
  const session = await FuzzSession.start(seed);
  for (current = 0; current <= last && isTime(); current++) {
    const failure = await session.step(current);
    tried++;
    if (failure !== undefined) report(failure);
  }
  conclude(await session.problems(), Object.fromEntries(session.codes));
  await session.stop();
}

async function streams(): Promise<void> {
  const session = await StreamSession.start(seed);
  const upgraded: Record<string, number> = {};
  const problems: string[] = [];
  for (current = 0; current <= last && isTime(); current++) {
    const { way, wasUpgraded } = await session.step(current).catch((error: unknown) => {
      problems.push(`connection ${current}: ${String(error)}`);
      return { way: '', wasUpgraded: false };
    });
    tried++;
    if (wasUpgraded) upgraded[way] = (upgraded[way] ?? 0) + 1;
    if (current % connectionsPerCheck === connectionsPerCheck - 1) problems.push(...(await session.problems()));
  }
  conclude([...problems, ...(await session.problems())], upgraded);
  await session.stop();
}

const parts = { requests, streams };
if (values.only !== undefined && !(values.only in parts)) refuseUsage('--only must be requests or streams');
while (isTime()) {
  for (const [name, run] of Object.entries(parts)) {
    if (values.only !== undefined && values.only !== name) continue;
    part = name;
    await run();
  }
  if (values.until !== undefined) break;
  seed++;
}
process.exitCode = failed === 0 ? 0 : 1;
