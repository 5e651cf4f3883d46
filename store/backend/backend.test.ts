import { mkdir, mkdtemp, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { BackendError, type Backend, type BackendEntry } from './backend.ts';
import { decodeImage, encodeImage, imageChunkBytesMax } from './image.ts';
import { LevelBackend } from './level-backend.ts';
import { MemoryBackend } from './memory-backend.ts';
import { b, dump, from, runConformanceSuite, put } from './testing/conformance.ts';

const implementations: Record<string, (directory: string) => Promise<Backend>> = {
  level: (directory) => LevelBackend.open(join(directory, 'store')),
  memory: () => Promise.resolve(new MemoryBackend()),
};

for (const [name, make] of Object.entries(implementations)) {
  void t.test(`${name}: the conformance suite`, async (t) => {
    const directory = await mkdtemp(join(tmpdir(), 'kuorum-backend-'));
    const backend = await make(directory);
    t.teardown(async () => {
      await backend.close();
      await rm(directory, { recursive: true, force: true });
    });
    await runConformanceSuite(t, backend);
  });
}

void t.test('level: refuses databases that it cannot use, and recovers from a crash during `replace`', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'kuorum-backend-'));
  t.teardown(() => rm(directory, { recursive: true, force: true }));
  const store = join(directory, 'store');
  const backend = await LevelBackend.open(store);
  await t.rejects(LevelBackend.open(store), { kind: 'in-use', message: /in use by another process/ });
  await backend.write([put('a', '1')]);
  await backend.close();

  await mkdir(join(store, 'db-2'));
  await writeFile(join(store, 'db-2', 'CURRENT'), 'half a database');
  const again = await LevelBackend.open(store);
  t.equal(await dump(again), 'a=1');
  t.strictSame((await readdir(store)).sort(), ['current', 'db-1']);
  await again.write([put('!format', '\x63')]);
  await again.close();
  await t.rejects(LevelBackend.open(store), { kind: 'newer-format', message: /has format 99/ });

  const damaged = join(directory, 'damaged');
  await (await LevelBackend.open(damaged)).close();
  await writeFile(join(damaged, 'db-1', 'CURRENT'), 'MANIFEST-999999\n');
  await t.rejects(LevelBackend.open(damaged), { kind: 'corrupt', message: /damaged/ });
});

void t.test('level: keeps its tables if a file that points to them is lost', async (t) => {
  const store = t.testdir();
  const backend = await LevelBackend.open(store);
  await backend.replace(from([put('a', '1')]));
  await backend.close();
  for (const name of ['db-2/CURRENT', 'current']) {
    const content = await readFile(join(store, name));
    await rm(join(store, name));
    const opening = LevelBackend.open(store).then((opened) => opened.close());
    await t.rejects(opening, /is damaged/, name);
    await writeFile(join(store, name), content);
  }
  const repaired = await LevelBackend.open(store);
  t.equal(await dump(repaired), 'a=1');
  await repaired.close();
});

void t.test('level: only the owner can read new folders', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'kuorum-backend-'));
  t.teardown(() => rm(directory, { recursive: true, force: true }));
  const data = join(directory, 'm1.etcd');
  await (await LevelBackend.open(join(data, 'store'))).close();
  for (const made of [data, join(data, 'store')]) t.equal((await stat(made)).mode & 0o777, 0o700, made);
});

void t.test('snapshot image: entries survive encoding and decoding, in chunks of at most 1 MiB', async (t) => {
  const big = { key: b('big'), value: new Uint8Array(2_500_000).fill(7) };
  const many = Array.from({ length: 5000 }, (_, i) => put(`key-${i}`, 'v'.repeat(i % 300)));
  const chunks: Uint8Array[] = await Array.fromAsync(encodeImage(from(many, [big, put('last', '')])));
  t.ok(chunks.every((chunk) => chunk.length <= imageChunkBytesMax));
  const out: BackendEntry[] = [];
  async function* stream(list: Uint8Array[]): AsyncIterable<Uint8Array> {
    for (const chunk of list) yield await Promise.resolve(chunk);
  }
  for await (const batch of decodeImage(stream(chunks))) out.push(...batch);
  t.equal(out.length, many.length + 2);
  t.ok(Buffer.compare(out[5000]!.value, big.value) === 0);
  t.strictSame(Buffer.from(out[4999]!.key).toString(), 'key-4999');
  const drain = async (list: Uint8Array[]): Promise<void> => {
    for await (const batch of decodeImage(stream(list))) if (batch.length === 0) return;
  };
  await t.rejects(drain(chunks.slice(0, -1)), BackendError, 'cut off');
  await t.rejects(drain([...chunks, b('x')]), BackendError, 'too long');
  await t.rejects(drain([b('something quite different')]), BackendError, 'wrong format');
  await t.rejects(drain([]), BackendError, 'empty');
});

void t.test(
  'level: writes after a gap in the LevelDB log are dropped, so the applied index is never ahead of the data',
  async (t) => {
    const directory = await mkdtemp(join(tmpdir(), 'kuorum-backend-'));
    t.teardown(() => rm(directory, { recursive: true, force: true }));
    const backend = await LevelBackend.open(directory);
    const value = new Uint8Array(10_000).fill(7);
    for (let i = 1; i <= 12; i++) await backend.write([{ key: b(`k${i}`), value }, put('index', String(i))]);
    await backend.close();
    const database = join(directory, 'db-1');
    const log = join(
      database,
      (await readdir(database)).find((name) => name.endsWith('.log'))!,
    );
    const whole = await readFile(log);
    // simulates a power failure: later writes reached the disk, but an earlier part did not
    await writeFile(log, Buffer.from(whole).fill(0, 40_960, 45_056));
    const warnings: object[] = [];
    const again = await LevelBackend.open(directory, { ...silentLog, warn: (fields: object) => warnings.push(fields) });
    t.match(warnings, [{ file: log, what: /zeros|checksum/ }]);
    const index = Number(Buffer.from((await again.get(b('index')))!).toString());
    t.ok(index >= 2 && index <= 4, `up to ${index}`);
    for (let i = 1; i <= 12; i++) t.equal((await again.get(b(`k${i}`))) !== undefined, i <= index, `k${i}`);
    await again.close();
  },
);

void t.test(
  'level: a log file is synced just before it is closed, so a power failure loses only the latest writes',
  async (t) => {
    const directory = await mkdtemp(join(tmpdir(), 'kuorum-backend-'));
    const backend = await LevelBackend.open(directory);
    t.teardown(async () => {
      await backend.close();
      await rm(directory, { recursive: true, force: true });
    });
    const logs = async (): Promise<string> =>
      (await readdir(join(directory, 'db-1'))).filter((file) => file.endsWith('.log')).join();
    const synced: { log: string; writes: number }[] = [];
    const sync = backend.sync.bind(backend);
    let writes = 0;
    backend.sync = async () => {
      synced.push({ log: await logs(), writes });
      await sync();
    };
    const value = new Uint8Array(1024 * 1024);
    const closed: { log: string; writes: number }[] = [];
    for (let log = await logs(); writes < 40; writes++) {
      await backend.write([{ key: b(String(writes)), value }]);
      const now = await logs();
      if (now !== log) closed.push({ log, writes });
      log = now;
    }
    t.ok(closed.length >= 3, `${closed.length} logs were closed`);
    t.strictSame(synced, closed, 'nothing is written to a log between its sync and its close');
    t.equal((await dump(backend)).split(' ').length, 40);
  },
);
