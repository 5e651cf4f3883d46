import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import { emptyConfState } from '../../core/memory-storage.ts';
import type { CorruptFileError } from '../disk/disk-error.ts';
import { bootAt } from '../log/recover.ts';
import { openWal } from './open-wal.ts';

const lastIndex = 40;
const open = (dir: string, applied: number) =>
  openWal({
    dir,
    applied,
    metadata: { nodeId: 'a', clusterId: 'c' },
    initial: bootAt(1, emptyConfState),
    segmentBytes: 2048,
    fsync: false,
    log: silentLog,
  });

async function writeLog(dir: string): Promise<void> {
  const { wal } = await open(dir, 0);
  for (let index = 2; index <= lastIndex; index++) {
    const entries = [{ index, term: 1, type: 'normal' as const, data: Buffer.alloc(200, index) }];
    await new Promise<void>((resolve) => wal.append({ entries }, true, resolve));
  }
  await wal.close();
}

const filesOf = (dir: string) => readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), 'hex')]);

void t.test('a log that lacks applied entries is refused with the name of its file, and is not changed', async (t) => {
  const top = t.testdir();
  for (let seed = 0; seed < 30; seed++) {
    const random = seededRandom(seed);
    const dir = join(top, String(seed));
    await writeLog(dir);
    const files = readdirSync(dir).map((name) => join(dir, name));
    const kept = random.below(files.length);
    for (const file of files.slice(kept)) rmSync(file);
    const file = files[kept - 1] ?? dir;
    if (kept > 0) {
      const bytes = readFileSync(file);
      const cut = 512 * (1 + random.below(3));
      writeFileSync(file, random.below(2) === 0 ? bytes.subarray(0, cut) : bytes.fill(0, cut));
    }
    const before = filesOf(dir);
    const named = await open(dir, lastIndex).then(undefined, (error: CorruptFileError) => error.file);
    t.equal(named, file, `seed ${seed}`);
    t.strictSame(filesOf(dir), before, `seed ${seed}`);
  }
});

void t.test('a refused start does not create the missing folder of its log', async (t) => {
  const top = t.testdir();
  await t.rejects(open(join(top, 'wal'), lastIndex), /it has no log/);
  t.strictSame(readdirSync(top), []);
});

void t.test("in a user's folder, other files stay, and other users cannot read the log", async (t) => {
  const dir = join(t.testdir(), 'wal');
  mkdirSync(dir, { mode: 0o755 });
  const unfinished = `${'0'.repeat(16)}-${'0'.repeat(16)}.wal.tmp`;
  for (const name of ['report.tmp', unfinished]) writeFileSync(join(dir, name), '');
  await writeLog(dir);
  const { segments = [], others } = Object.groupBy(readdirSync(dir), (name) =>
    name.endsWith('.wal') ? 'segments' : 'others',
  );
  t.strictSame(others, ['report.tmp']);
  t.strictSame(new Set(segments.map((name) => statSync(join(dir, name)).mode & 0o777)), new Set([0o600]));
});
