import { appendFile, mkdtemp, readdir, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import type { Test } from 'tap';
import { systemClock, type Clock } from '../../../base/clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import type { LogOptions } from './log-options.ts';
import { partsAfter } from './log-parts.ts';
import { readLog } from './log-reader.ts';

const line = (second: number, text: string): string => `2026-01-02T03:04:0${second}.000000000Z stdout F ${text}\n`;

/** Writes lines 1 and 2 to a compressed rotated file, 3 and 4 to a plain rotated file, and 5 to the current file. */
async function rotatedLog(t: Test): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'kuorum-log-'));
  t.teardown(() => rm(dir, { recursive: true }));
  const path = join(dir, '0.log');
  await writeFile(`${path}.20260102-030402.gz`, gzipSync(line(1, '1') + line(2, '2')));
  await writeFile(`${path}.20260102-030404`, line(3, '3') + line(4, '4'));
  await writeFile(path, line(5, '5'));
  await writeFile(join(dir, '1.log'), line(9, 'another run'));
  return path;
}

async function read(
  path: string,
  options: Partial<LogOptions>,
  isRunning: () => Promise<boolean> = async () => false,
  clock: Clock = systemClock,
): Promise<string> {
  const source = { path, clock, signal: AbortSignal.timeout(60_000), isRunning };
  let out = '';
  const all = { follow: false, previous: false, timestamps: false };
  for await (const piece of readLog(source, { ...all, ...options })) out += piece.toString();
  return out.replaceAll('\n', ' ').trim();
}

void t.test('readLog also reads rotated files', async (t) => {
  const path = await rotatedLog(t);
  const cases: [name: string, options: Partial<LogOptions>, out: string][] = [
    ['all', {}, '1 2 3 4 5'],
    ['a tail within the newest file', { tailLines: 1 }, '5'],
    ['a tail that spans two files', { tailLines: 2 }, '4 5'],
    ['a tail that spans three files', { tailLines: 4 }, '2 3 4 5'],
    ['tailLines above the number of lines', { tailLines: 99 }, '1 2 3 4 5'],
    ['since a time in an older file', { sinceMs: Date.parse('2026-01-02T03:04:04Z') }, '4 5'],
    ['the first bytes', { limitBytes: 4 }, '1 2'],
  ];
  for (const [name, options, out] of cases) t.equal(await read(path, options), out, name);
});

void t.test('readLog does not open files from before sinceMs to count the lines of a tail', async (t) => {
  const path = await rotatedLog(t);
  await writeFile(`${path}.20260102-030402.gz`, 'reading this fails');
  t.equal(await read(path, { tailLines: 99, sinceMs: Date.parse('2026-01-02T03:04:04Z') }), '4 5');
});

void t.test('readLog follows a log across rotations, even if it rotates twice between reads', async (t) => {
  const path = await rotatedLog(t);
  let checks = 0;
  const rotate = async (name: string, next: string): Promise<void> => {
    await rename(path, `${path}.${name}`);
    await appendFile(`${path}.${name}`, line(6, 'last words'));
    await writeFile(path, next);
  };
  const isRunning = async (): Promise<boolean> => {
    checks++;
    if (checks === 1) {
      await rotate('20260102-030406', line(7, '7'));
      await rotate('20260102-030407', line(8, '8'));
      await writeFile(`${path}.20260102-030406.gz`, gzipSync(line(5, '5') + line(6, 'not read again')));
      await rm(`${path}.20260102-030406`);
    }
    if (checks === 2) await rename(path, `${path}.20260102-030408`); // the runtime has not opened the next file yet
    if (checks === 3) await writeFile(path, line(9, '9'));
    return checks < 5;
  };
  t.equal(await read(path, { follow: true, tailLines: 1 }, isRunning), '5 last words 7 last words 8 9');
});

void t.test('readLog skips no rotated file if the file that it follows was removed', async (t) => {
  const path = await rotatedLog(t);
  let checks = 0;
  const isRunning = async (): Promise<boolean> => {
    if (++checks > 1) return false;
    for (const suffix of ['.20260102-030402.gz', '.20260102-030404', '']) await rm(path + suffix);
    await writeFile(`${path}.20260102-030406.gz`, gzipSync(line(6, '6')));
    await writeFile(`${path}.20260102-030407`, line(7, '7'));
    await writeFile(path, line(8, '8'));
    return true;
  };
  t.equal(await read(path, { follow: true, tailLines: 1 }, isRunning), '5 6 7 8');
});

void t.test('a failed read is not taken for a deleted log, or for a log without rotated files', async (t) => {
  const path = await rotatedLog(t);
  const replace = async (): Promise<boolean> => {
    await rename(path, `${path}.20260102-030406`);
    await writeFile(path, '');
    return true;
  };
  // break the new file during the reader's pause after it has seen that file
  let pauses = 0;
  const after = (_: number, action: () => void) => {
    const broken = ++pauses === 2 ? rm(path).then(() => symlink(path, path)) : Promise.resolve();
    void broken.then(action);
    return () => {};
  };
  await t.rejects(read(path, { follow: true }, replace, { ...systemClock, after }), { code: 'ELOOP' });
  await t.rejects(partsAfter(join(path, '0.log'), { older: [] } as never), { code: 'ELOOP' });
});

const skip = process.platform !== 'linux' && 'needs /proc';
void t.test('readLog closes a compressed file that it reads only in part', { skip }, async (t) => {
  const path = await rotatedLog(t);
  await writeFile(`${path}.20260102-030402.gz`, gzipSync(line(1, '1').repeat(50_000), { level: 0 }));
  t.equal(await read(path, { limitBytes: 1 }), '1');
  await eventually('no log file is open', async () => {
    const links = (await readdir('/proc/self/fd')).map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => ''));
    return !(await Promise.all(links)).some((file) => file.startsWith(path));
  });
});
