import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { sleep } from './clock.ts';
import { LineWriter, waitingCharsMax } from './line-writer.ts';

const folder = mkdtempSync(join(tmpdir(), 'kuorum-lines-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));
const full = existsSync('/dev/full') ? '/dev/full' : undefined;
const skip = full === undefined && 'no /dev/full on this machine';

void t.test('LineWriter writes all lines in order', async (t) => {
  const file = join(folder, 'log');
  const fd = openSync(file, 'a');
  const writer = new LineWriter(fd);
  const lines = Array.from({ length: 2000 }, (_, i) => `line ${i} ${'é'.repeat(i % 50)}\n`);
  for (const line of lines.slice(0, 1000)) writer.write(line);
  while (!readFileSync(file, 'utf8').endsWith(lines[999]!)) await sleep(5);
  await sleep(20); // let the writer's callback run, too
  for (const line of lines.slice(1000, 1001)) writer.write(line);
  while (!readFileSync(file, 'utf8').endsWith(lines[1000]!)) await sleep(5);
  await sleep(20);
  for (const line of lines.slice(1001)) writer.write(line);
  writer.flushSync();
  while (readFileSync(file, 'utf8').length < lines.join('').length) await sleep(5);
  t.equal(readFileSync(file, 'utf8').split('\n').length, lines.length + 1);
  closeSync(fd);
});

void t.test('LineWriter.flush resolves after the last line is written', async (t) => {
  const file = join(folder, 'flushed');
  const fd = openSync(file, 'a');
  t.teardown(() => closeSync(fd));
  const writer = new LineWriter(fd);
  for (const line of ['a\n', 'b\n', 'c\n']) writer.write(line);
  await writer.flush(60_000);
  t.equal(readFileSync(file, 'utf8'), 'a\nb\nc\n');
});

void t.test(
  'LineWriter on a full disk: nothing is thrown, the buffer stays bounded, and flushSync returns',
  { skip },
  async (t) => {
    const fd = openSync(full!, 'w');
    t.teardown(() => closeSync(fd));
    const writer = new LineWriter(fd);
    const line = `${'x'.repeat(1023)}\n`;
    const before = process.memoryUsage().rss;
    for (let chars = 0; chars < 40 * waitingCharsMax; chars += line.length) writer.write(line);
    await sleep(50);
    writer.write(line);
    writer.flushSync();
    t.ok(process.memoryUsage().rss - before < 20 * waitingCharsMax);
  },
);
