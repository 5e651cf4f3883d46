import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import type { WriteOp } from './backend.ts';
import { MemoryBackend } from './memory-backend.ts';
import { WriteBehind } from './write-behind.ts';

const b = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const closing = (index: number): WriteOp[] => [{ key: b('index'), value: b(String(index)) }];

class Gated extends MemoryBackend {
  batches: string[] = [];
  gate: Promise<void> = Promise.resolve();
  fail: Error | undefined;
  override async write(ops: readonly WriteOp[]): Promise<void> {
    await this.gate;
    if (this.fail) throw this.fail;
    this.batches.push(ops.map((op) => Buffer.from(op.key).toString()).join(' '));
    await super.write(ops);
  }
}

function make(backend: Gated, more = {}) {
  const seen: { durable: number[]; failed: Error[] } = { durable: [], failed: [] };
  const onDurable = (index: number): void => void seen.durable.push(index);
  const onFailed = (error: Error): void => void seen.failed.push(error);
  const writer = new WriteBehind(backend, { closing, onDurable, onFailed, durableIndex: 4, ...more });
  return { writer, seen };
}

void t.test('WriteBehind writes the applied index in the same batch as its data (etcd 13766)', async (t) => {
  const backend = new Gated();
  const { writer, seen } = make(backend);
  for (const [i, key] of ['a', 'b', 'c'].entries()) {
    writer.stage({ key: b(key), value: b('1') });
    void writer.commit(5 + i);
  }
  t.equal(writer.durableIndex, 4);
  await writer.flush();
  t.strictSame(backend.batches, ['a b c index']);
  t.strictSame(await backend.get(b('index')), b('7'));
  t.strictSame(seen.durable, [], 'a write is not reported as durable before a sync');
  await writer.stop();
  t.strictSame(seen.durable, [7]);
  t.equal(writer.durableIndex, 7);
});

void t.test('a full buffer blocks the caller until the buffer is at most half full', async (t) => {
  const backend = new Gated();
  let open = (): void => {};
  backend.gate = new Promise((resolve) => (open = resolve));
  const { writer } = make(backend, { bufferBytesMax: 1000 });
  writer.stage({ key: b('a'), value: new Uint8Array(500) });
  t.equal(writer.commit(5), undefined);
  writer.stage({ key: b('b'), value: new Uint8Array(600) });
  const full = writer.commit(6);
  t.ok(full instanceof Promise);
  open();
  await full;
  t.ok(writer.bufferedBytes <= 500);
  await writer.stop();
});

void t.test('no write is lost if a caller fills the buffer repeatedly', async (t) => {
  const { writer } = make(new Gated(), { bufferBytesMax: 1000 });
  for (let index = 5; index < 9; index++) {
    writer.stage({ key: b(`k${index}`), value: new Uint8Array(2000) });
    await writer.commit(index);
  }
  t.equal(writer.bufferedBytes, 0);
  await writer.stop();
  t.equal(writer.durableIndex, 8);
});

void t.test('pause waits for a pending commit, even if its index equals the last written one', async (t) => {
  const backend = new Gated();
  const { writer } = make(backend);
  writer.stage({ key: b('a'), value: b('1') });
  void writer.commit(5);
  await writer.flush();
  let open = (): void => {};
  backend.gate = new Promise((resolve) => (open = resolve));
  writer.stage({ key: b('a'), value: undefined });
  void writer.commit(5);
  const paused = { yet: false };
  const pausing = writer.pause().then(() => (paused.yet = true));
  await new Promise((resolve) => setTimeout(resolve, 5));
  t.notOk(paused.yet, 'the second commit is still being written');
  open();
  await pausing;
  t.strictSame(backend.batches, ['a index', 'a index']);
  writer.restart(9);
  await writer.flush();
  t.equal(writer.bufferedBytes, 0);
  await writer.stop();
});

void t.test('a failed write is reported once, and nothing is written after it', async (t) => {
  const backend = new Gated();
  backend.fail = new Error('no space left on device');
  const { writer, seen } = make(backend);
  writer.stage({ key: b('a'), value: b('1') });
  void writer.commit(5);
  await t.rejects(writer.flush(), /no space left/);
  backend.fail = undefined;
  void writer.commit(6);
  await t.rejects(writer.sync(), /no space left/);
  t.strictSame([seen.failed.length, backend.batches.length, writer.durableIndex], [1, 0, 4]);
  await writer.stop();
});

void t.test('if a key is staged repeatedly with stageLatest, a batch contains only its last value', async (t) => {
  const backend = new Gated();
  const { writer } = make(backend);
  for (const [i, value] of ['1', '2', '3'].entries()) {
    writer.stage({ key: b(`r${i}`), value: b(value) });
    writer.stageLatest({ key: b('s'), value: b(value) });
    void writer.commit(5 + i);
  }
  writer.stage({ key: b('r0'), value: undefined });
  void writer.commit(8);
  await writer.flush();
  t.strictSame(backend.batches, ['r0 r1 r2 r0 s index']);
  t.strictSame(await backend.get(b('s')), b('3'));
  t.equal(await backend.get(b('r0')), undefined, 'a record that is written and deleted in one batch is absent');
  writer.stageLatest({ key: b('s'), value: undefined });
  void writer.commit(9);
  await writer.flush();
  t.equal(await backend.get(b('s')), undefined);
  await writer.stop();
});

void t.test('small commits that arrive during a write share the next batch, a second later', async (t) => {
  const clock = new TestClock();
  const backend = new Gated();
  let open = (): void => {};
  backend.gate = new Promise((resolve) => (open = resolve));
  const { writer } = make(backend, { clock });
  const commit = async (index: number, thenMs: number): Promise<void> => {
    writer.stage({ key: b(`k${index}`), value: b('1') });
    void writer.commit(index);
    clock.advance(thenMs);
    await setImmediate();
  };
  await commit(5, 1000);
  open();
  await commit(6, 0);
  await commit(7, 1000);
  t.strictSame(backend.batches, ['k5 index', 'k6 k7 index']);
  await writer.stop();
});

void t.test('a held change is written only after its commit, and cannot fill the buffer by itself', async (t) => {
  const backend = new Gated();
  const clock = new TestClock();
  const { writer } = make(backend, { bufferBytesMax: 1000, clock });
  writer.stage({ key: b('a'), value: b('1') });
  void writer.commit(5);
  writer.holdUntilCommit();
  writer.stage({ key: b('b'), value: new Uint8Array(5000) });
  const flushed = writer.flush();
  clock.advance(2000);
  await setImmediate();
  t.strictSame(backend.batches, []);
  t.equal(writer.commit(6), undefined);
  await flushed;
  t.strictSame([backend.batches, writer.bufferedBytes], [['a b index'], 0]);
});
