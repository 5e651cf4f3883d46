import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { CorruptFileError } from '../disk/disk-error.ts';
import { SnapshotStore } from './snapshot-store.ts';

const confState = { voters: ['a', 'b'], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
const metaAt = (index: number) => ({ index, term: 2, confState });

async function openStore(t: { teardown(fn: () => unknown): unknown }): Promise<{ store: SnapshotStore; dir: string }> {
  const dir = await mkdtemp(join(tmpdir(), 'kuorum-snap-'));
  t.teardown(() => rm(dir, { recursive: true, force: true }));
  return { store: await SnapshotStore.open(dir, true, silentLog), dir };
}

async function* chunksOf(...texts: string[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text);
}

async function contentOf(store: SnapshotStore, index: number): Promise<string> {
  const parts: Uint8Array[] = await Array.fromAsync((await store.load(index)).chunks);
  return Buffer.concat(parts).toString();
}

void t.test('load returns the content that save stored', async (t) => {
  const { store } = await openStore(t);
  await store.save(metaAt(7), chunksOf('one, ', '', 'two, ', 'three'));
  await store.save(metaAt(9), chunksOf());
  t.equal(await contentOf(store, 7), 'one, two, three');
  t.equal(await contentOf(store, 9), '');
  t.strictSame((await store.load(7)).meta, metaAt(7));
});

void t.test('an interrupted stream leaves nothing behind', async (t) => {
  const { store, dir } = await openStore(t);
  async function* broken(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('one');
    throw new Error('connection closed');
  }
  await t.rejects(store.save(metaAt(7), broken()), { message: 'connection closed' });
  t.strictSame(await readdir(dir), []);
});

void t.test('snapshots up to the pruned index, and temporary files left by a crash, are deleted', async (t) => {
  const { store, dir } = await openStore(t);
  for (const index of [3, 11, 300, 20]) await store.save(metaAt(index), chunksOf('x'));
  await store.prune(11);
  t.strictSame(await store.indexes(), [20, 300]);
  await writeFile(join(dir, '0000000000000007.snap.1.tmp'), 'half');
  await (await SnapshotStore.open(dir, true, silentLog)).prune(20);
  t.strictSame(await readdir(dir), ['000000000000012c.snap']);
});

void t.test('a corrupt or truncated snapshot is refused, and the error names the file and offset', async (t) => {
  const { store } = await openStore(t);
  const file = await store.save(metaAt(7), chunksOf('first chunk', 'second chunk'));
  const whole = await readFile(file);
  for (let at = 0; at < whole.length; at++) {
    const damaged = Buffer.from(whole);
    damaged[at]! ^= 0x40;
    await writeFile(file, damaged);
    const error: unknown = await contentOf(store, 7).then(
      () => undefined,
      (e: unknown) => e,
    );
    if (!(error instanceof CorruptFileError) || error.file !== file) t.fail(`flipped byte ${at}: ${String(error)}`);
  }
  await writeFile(file, whole);
  for (let size = whole.length - 1; size >= 0; size--) {
    await truncate(file, size);
    await t.rejects(contentOf(store, 7), { name: 'CorruptFileError', file, offset: size });
  }
});
