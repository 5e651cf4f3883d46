import { parseArgs } from 'node:util';
import { defaultSeconds, type RunOptions } from './run-config.ts';

export interface SimOptions {
  /** the first seed */
  readonly from: number;
  readonly seeds: number;
  readonly jobs: number;
  /** prints every step of a single seed */
  readonly trace: boolean;
  readonly shrink: boolean;
  /** the number of seeds with violations after which the run stops */
  readonly failuresMax: number;
  /** prints one line of JSON for each seed instead of text */
  readonly json: boolean;
  /** the path of the summary file, which is updated during the run */
  readonly summary: string | undefined;
  /** true in a child process that runs seeds for its parent (--jobs) */
  readonly worker: boolean;
  readonly help: boolean;
  readonly run: RunOptions;
}

export const usage = `Runs whole clusters in simulated time, each from one seed.

  npm run sim -- [options]

  --seeds N       the number of seeds (100)
  --from K        the first seed (1)
  --seed S        run only this seed
  --seconds T     simulated seconds per seed, with faults for three quarters of that time (${defaultSeconds})
  --members N     the number of members (random for each seed)
  --clients N     the number of clients (random for each seed)
  --jobs N        the number of processes (1)
  --trace         print every step of one seed
  --shrink        look for a smaller run that fails in the same way
  --only 1,4,7    inject only the scheduled faults with these numbers, or "none"
  --until T       the faults end after T simulated seconds
  --failures N    stop after N seeds with violations (10)
  --json          print one line of JSON per seed
  --summary FILE  write a JSON summary to FILE: version, seeds, simulated time, CPU time, violations
`;

/** Throws an error with a message for the user if an option is invalid. */
export function parseOptions(argv: readonly string[]): SimOptions {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      seeds: { type: 'string' },
      from: { type: 'string' },
      seed: { type: 'string' },
      seconds: { type: 'string' },
      members: { type: 'string' },
      clients: { type: 'string' },
      jobs: { type: 'string' },
      only: { type: 'string' },
      until: { type: 'string' },
      failures: { type: 'string' },
      trace: { type: 'boolean' },
      shrink: { type: 'boolean' },
      json: { type: 'boolean' },
      summary: { type: 'string' },
      worker: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  const seed = number('--seed', values.seed);
  const until = number('--until', values.until);
  const only = values.only === 'none' ? [] : values.only?.split(',');
  const seeds = number('--seeds', values.seeds, { whole: true, least: 1 }) ?? 100;
  return {
    from: seed ?? number('--from', values.from, { whole: true }) ?? 1,
    seeds: seed === undefined ? seeds : 1,
    jobs: number('--jobs', values.jobs, { whole: true, least: 1 }) ?? 1,
    trace: values.trace ?? false,
    shrink: values.shrink ?? false,
    failuresMax: number('--failures', values.failures, { whole: true, least: 1 }) ?? 10,
    json: values.json ?? false,
    summary: values.summary,
    worker: values.worker ?? false,
    help: values.help ?? false,
    run: {
      seconds: number('--seconds', values.seconds, { least: 1 }),
      members: number('--members', values.members, { whole: true, least: 1 }),
      clients: number('--clients', values.clients, { whole: true, least: 1 }),
      only: only?.map((id) => number('--only', id, { whole: true })!),
      untilMs: until === undefined ? undefined : Math.round(until * 1000),
    },
  };
}

function number(
  name: string,
  text: string | undefined,
  { whole = false, least = 0 }: { whole?: boolean; least?: number } = {},
): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (text !== '' && Number.isFinite(value) && value >= least && (!whole || Number.isInteger(value))) return value;
  throw new Error(`${name} must be ${whole ? 'a whole number' : 'a number'} of at least ${least}, not '${text}'`);
}
