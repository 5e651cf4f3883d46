import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Bug, Simulation } from './bug.ts';
import type { SeedLine } from './seed-loop.ts';
import { makeTestBuild } from './test-build.ts';

export interface HuntLimits {
  readonly maxSeeds: number;
  /** defaults to the simulation that the bug names */
  readonly simulation?: Simulation | undefined;
  /** the simulated time of each seed; undefined for the simulation's default */
  readonly seconds?: number | undefined;
}

export interface Hunt {
  /** the number of seeds that ran, including the one that found the bug */
  readonly seeds: number;
  readonly simMs: number;
  /** the real time of the run, including the child process's startup but not the build */
  readonly realMs: number;
  /** the checker that found the bug; undefined if none did */
  readonly foundBy?: string | undefined;
  readonly text?: string | undefined;
}

/** A seed that takes longer in real time is reported as a hang, which counts as finding the bug. */
const seedTimeoutMs = 60_000;

/** Returns the checker's name. For a Raft invariant, the name comes from the message. */
export function checkerOf({ kind, text }: NonNullable<SeedLine['violation']>): string {
  const invariant = kind === 'invariant' ? /InvariantViolation: ([a-zA-Z -]+):/.exec(text)?.[1] : undefined;
  return invariant === undefined ? kind : `invariant: ${invariant}`;
}

/** Builds the simulation with `bug` injected, if one is given, and runs seeds until a checker reports a violation. */
export async function huntBug(bug: Bug | undefined, limits: HuntLimits): Promise<Hunt> {
  const bundle = await makeTestBuild(bug, limits.simulation ?? bug?.simulation ?? 'cluster');
  try {
    return await runSeeds(bundle, limits);
  } finally {
    rmSync(bundle, { force: true });
  }
}

async function runSeeds(bundle: string, limits: HuntLimits): Promise<Hunt> {
  const { maxSeeds, seconds } = limits;
  const started = performance.now();
  const args = ['--enable-source-maps', bundle, '1', String(maxSeeds), ...(seconds ? [String(seconds)] : [])];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  let errors = '';
  child.stderr.on('data', (chunk: Buffer) => (errors = (errors + chunk.toString()).slice(-4000)));
  let hangs = false;
  const watch = (): NodeJS.Timeout =>
    setTimeout(() => {
      hangs = true;
      kill();
    }, seedTimeoutMs);
  let timer = watch();
  let seeds = 0;
  let simMs = 0;
  let violation: SeedLine['violation'];
  const ended = new Promise<number | null>((resolve) => child.on('close', resolve));
  for await (const text of createInterface({ input: child.stdout })) {
    clearTimeout(timer);
    const line = JSON.parse(text) as SeedLine;
    seeds++;
    simMs += line.simMs;
    violation ??= line.violation;
    timer = watch();
  }
  clearTimeout(timer);
  const code = await ended;
  process.off('exit', kill);
  if (hangs) {
    seeds++;
    violation = { kind: 'hang', text: `seed ${seeds} does not end within ${seedTimeoutMs} ms` };
  } else if (code !== 0 && violation === undefined) {
    seeds++;
    violation = { kind: 'broken', text: errors };
  }
  const realMs = Math.round(performance.now() - started);
  return { seeds, simMs, realMs, foundBy: violation && checkerOf(violation), text: violation?.text.split('\n')[0] };
}
