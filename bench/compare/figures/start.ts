/**
 * `npm run figures` runs the benchmarks of measurements.ts one at a time, and writes their results into the README and
 * docs/reference/benchmarks.md. It skips benchmarks that already have results for the current commit, so it can resume
 * after an interruption. With `-- --pages` it measures nothing, and only updates those two files.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { sleep } from '../../../base/clock.ts';
import { thisHardware } from '../../report/bench-result.ts';
import { type Comparison, saveComparison } from '../report/comparison.ts';
import { type Name, type RawFile, measurements, names, rawPath, readRaw } from './measurements.ts';
import { pages, withFigures } from './pages.ts';

const busyPercentMax = 5;
const sampleMs = 3000;
const samplesMax = 10;

const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8' }).trim();
const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0);

/** Waits until the machine is idle, and returns the last measured CPU use in percent. */
async function untilIdle(): Promise<number> {
  for (let sample = 1; ; sample++) {
    const before = idleMs();
    await sleep(sampleMs);
    const percent = Math.max(0, Math.round(100 - (100 * (idleMs() - before)) / sampleMs / cpus().length));
    if (percent <= busyPercentMax) return percent;
    if (sample === samplesMax)
      throw new Error(`the machine is ${percent} % busy. Stop other work, and run this again to resume`);
  }
}

async function measure(name: Name, commit: string): Promise<void> {
  const command = `npm run bench -- ${measurements[name]}`;
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-figures-'));
  try {
    const out = join(folder, 'result.json');
    const busyPercent = await untilIdle();
    console.log(command);
    execFileSync('npm', [...command.split(' ').slice(1), '--out', out], { stdio: 'inherit' });
    const measured = JSON.parse(readFileSync(out, 'utf8')) as Comparison;
    const raw: RawFile = {
      command,
      commit,
      machine: thisHardware(),
      node: process.version,
      busyPercent,
      ...measured,
    };
    saveComparison(rawPath(name), raw);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

if (!scriptFlags(import.meta.url, { options: { pages: { type: 'boolean' } } }).values.pages) {
  const changed = git('status', '--porcelain', '--', '.', ':!bench/results', ':!*.md');
  if (changed !== '') throw new Error(`the figures record their commit, so commit these changes first:\n${changed}`);
  const commit = git('rev-parse', '--short=8', 'HEAD');
  for (const name of names) if (readRaw(name)?.commit !== commit) await measure(name, commit);
}
for (const page of pages) writeFileSync(page, withFigures(readFileSync(page, 'utf8')));
execFileSync('npx', ['oxfmt', ...pages], { stdio: 'inherit' });
