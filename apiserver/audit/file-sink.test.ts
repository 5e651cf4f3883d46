import { execFileSync, spawnSync } from 'node:child_process';
import fs, { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { inBatches } from '../audit-files.ts';
import { FileSink } from './file-sink.ts';

const unlimited = { bytesMax: 0, backupsMax: 0, ageMsMax: 0, compress: false };
const skip = spawnSync('prlimit', ['--version']).status !== 0 && 'prlimit not installed';

void t.test(
  'each event that FileSink reports as written is a whole line, even if the disk fills up mid-line',
  { skip },
  async (t) => {
    process.on('SIGXFSZ', () => {}); // otherwise tap ends the process
    const limitFiles = (bytes: number | string) =>
      execFileSync('prlimit', [`--pid=${process.pid}`, `--fsize=${bytes}:`]);
    const path = join(t.testdir(), 'audit.log');
    const logged: string[] = [];
    const log = { ...silentLog, error: ({ err }: { err: { code: string } }) => logged.push(err.code) };
    const sink = new FileSink({ ...unlimited, path, log });
    const random = seededRandom(1);
    const events = Array.from({ length: 40 }, (_, number) => JSON.stringify({ number }));
    const written = events.filter((event) => {
      limitFiles(statSync(path).size + random.below(2 * event.length));
      return sink.write(event);
    });
    limitFiles('unlimited');
    await sink.close();
    t.ok(written.length > 0 && written.length < events.length);
    const firstFailures = events.filter(
      (event, i) => !written.includes(event) && (i === 0 || written.includes(events[i - 1]!)),
    );
    t.strictSame(
      logged,
      firstFailures.map(() => 'EFBIG'),
      'each run of failed writes is logged once, with its cause',
    );
    t.strictSame(
      readFileSync(path, 'utf8')
        .split('\n')
        .filter((line) => written.includes(line)),
      written,
    );
  },
);

void t.test('FileSink counts the .log and .log.gz of an unfinished compression as one backup', async (t) => {
  const names = ['01.000.log.gz', '02.000.log.gz', '03.000.log', '03.000.log.gz'].map(
    (end) => `audit-2020-01-01T00-00-${end}`,
  );
  const folder = t.testdir(Object.fromEntries([...names, 'audit.log'].map((name) => [name, 'old\n'])));
  const sink = new FileSink({ ...unlimited, path: join(folder, 'audit.log'), bytesMax: 5, backupsMax: 3 });
  sink.write('new');
  await sink.close();
  t.strictSame(
    readdirSync(folder).filter((name) => names.includes(name)),
    names.slice(1),
  );
});

void t.test('in batch mode, a failed write is logged once, with its cause and the number of lost events', async (t) => {
  const folder = t.testdir({ logs: {} });
  const logged: unknown[] = [];
  const error = ({ events, err }: { events?: number; err: { code?: string } }) => logged.push([events, err.code]);
  const log = { ...silentLog, error };
  const file = new FileSink({ ...unlimited, path: join(folder, 'logs', 'audit.log'), log });
  file.write('first');
  rmSync(folder, { recursive: true }); // the next write cannot create a new file
  const sink = inBatches(file, { bufferMax: 10, batchMax: 10, waitMs: 1000, perSecond: 0, burst: 0 }, log);
  sink.write('a');
  sink.write('b');
  await sink.close();
  t.strictSame(logged, [[2, 'ENOENT']]);
});

void t.test('the file of FileSink has all events since it or its folder was last deleted', async (t) => {
  const folder = join(t.testdir({ logs: {} }), 'logs');
  const path = join(folder, 'audit.log');
  const sink = new FileSink({ ...unlimited, path });
  const random = seededRandom(1);
  let expected = '';
  for (let i = 0; i < 30; i++) {
    const deleted = [path, folder][random.below(5)];
    if (deleted !== undefined) rmSync(deleted, { recursive: true });
    sink.append(`${i}`);
    expected = `${deleted === undefined ? expected : ''}${i}\n`;
    t.equal(readFileSync(path, 'utf8'), expected);
  }
  t.equal(statSync(path).mode & 0o777, 0o600);
  await sink.close();
});

void t.test('sinks that share a path keep all events in order, in files within the limit', async (t) => {
  const folder = t.testdir();
  const clock = new TestClock();
  const options = { ...unlimited, path: join(folder, 'audit.log'), bytesMax: 50, clock };
  const sinks = Array.from({ length: 3 }, () => new FileSink(options));
  const random = seededRandom(1);
  const events = Array.from({ length: 200 }, (_, number) => `${number}`);
  for (const event of events) {
    clock.advance(1);
    sinks[random.below(sinks.length)]!.append(event);
  }
  await Promise.all(sinks.map((sink) => sink.close()));
  const texts = readdirSync(folder)
    .sort()
    .map((name) => readFileSync(join(folder, name), 'utf8'));
  t.equal(texts.join(''), `${events.join('\n')}\n`);
  t.ok(texts.every(({ length }) => length <= options.bytesMax));
});

void t.test('FileSink does not rotate while another process does, but removes an old lock', async (t) => {
  const folder = t.testdir({ 'audit.log': 'full\n', 'audit.log.lock': {} });
  const path = join(folder, 'audit.log');
  const sink = new FileSink({ ...unlimited, path, bytesMax: 5 });
  sink.append('a');
  fs.utimesSync(`${path}.lock`, 0, 0);
  sink.append('b');
  t.equal(readFileSync(path, 'utf8'), 'full\na\nb\n');
  sink.append('c');
  t.equal(readFileSync(path, 'utf8'), 'c\n');
  await sink.close();
});

void t.test('FileSink waits while standard output is a full pipe', async (t) => {
  let output = '';
  let calls = 0;
  const writeSync = (_fd: number, line: Buffer, at: number): number => {
    if (++calls % 2 === 0) throw Object.assign(new Error('the pipe is full'), { code: 'EAGAIN' });
    output += line.toString('utf8', at, at + 1);
    return 1;
  };
  const original = fs.writeSync;
  Object.assign(fs, { writeSync });
  syncBuiltinESMExports();
  const isWritten = new FileSink({ ...unlimited, path: '-' }).write('{}');
  Object.assign(fs, { writeSync: original });
  syncBuiltinESMExports();
  t.strictSame({ isWritten, output }, { isWritten: true, output: '{}\n' });
});
