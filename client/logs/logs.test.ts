import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { Position } from './container-log.ts';
import { mergeByTime } from './merge-by-time.ts';
import { readLines } from './read-lines.ts';
import { sourcesOfPod } from './sources-of-pod.ts';
import { structuredLine } from './structured-line.ts';
import type { LogLine, LogSource } from './types.ts';

const source = (pod: string): LogSource => ({
  namespace: 'default',
  pod,
  podUid: pod,
  container: 'app',
  containerId: 'x://1',
  node: 'node-1',
  isRunning: true,
});

async function* chunks(...texts: (string | Buffer)[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) yield Buffer.from(text);
}

const textsOf = async (lines: AsyncIterable<LogLine[]>): Promise<string[]> => {
  const texts: string[] = [];
  for await (const batch of lines) texts.push(...batch.map(({ text }) => text));
  return texts;
};

const at = (second: number, text: string, fraction = ''): string => `2026-01-02T03:04:0${second}${fraction}Z ${text}\n`;

void t.test('readLines joins chunks; a line without a timestamp gets the time of the previous line', async (t) => {
  const euro = Buffer.from('€');
  const parts = [
    at(1, 'a', '.25').slice(0, 9),
    at(1, 'a', '.25').slice(9),
    'plain ',
    euro.subarray(0, 1),
    euro.subarray(1),
  ];
  const lines: LogLine[] = [];
  for await (const batch of readLines(chunks(...parts), source('web'))) lines.push(...batch);
  const atMs = Date.parse('2026-01-02T03:04:01.250Z');
  t.hasStrict(lines, [
    { text: 'a', time: '2026-01-02T03:04:01.25Z', atMs },
    { text: 'plain €', time: '', atMs },
  ]);
});

void t.test('mergeByTime sorts with sub-millisecond precision, and keeps the order of each log', async (t) => {
  const log = (pod: string, ...lines: string[]): AsyncIterable<LogLine[]> => readLines(chunks(...lines), source(pod));
  const merged = mergeByTime([
    log('a', at(1, 'a1', '.000000100'), at(3, 'a3') + at(2, 'a2 late')),
    log('b', at(1, 'b1', '.000900000') + at(3, 'b3', '.5')),
    log('c'),
    log('d', at(1, 'd1', '.000000900')),
  ]);
  t.strictSame(await textsOf(merged), ['a1', 'd1', 'b1', 'a3', 'a2 late', 'b3']);
});

void t.test('Position finds the first new line after a reconnect', async (t) => {
  const first = at(1, 'a') + at(2, 'b', '.5') + at(2, 'c', '.5');
  const position = new Position();
  for await (const lines of readLines(chunks(first), source('web'))) position.record(lines);
  t.equal(position.sinceTime, '2026-01-02T03:04:02Z');
  const isNew = position.filter();
  const again = readLines(chunks(at(2, 'b', '.5') + at(2, 'c', '.5') + at(2, 'd', '.5') + at(3, 'e')), source('web'));
  const texts: string[] = [];
  for await (const lines of again) texts.push(...lines.filter(isNew).map(({ text }) => text));
  t.strictSame(texts, ['d', 'e']);
});

void t.test('Position continues among thousands of lines with one time', async (t) => {
  const lines = Array.from({ length: 3000 }, (_, i) => ({
    source: source('web'),
    time: '',
    atMs: 1,
    text: `${i % 1700}`,
  }));
  for (const read of [1, 999, 1000, 1001, 2500, 3000]) {
    const position = new Position();
    position.record(lines.slice(0, read));
    t.strictSame(lines.filter(position.filter()), lines.slice(read));
  }
});

const podWith = (status: object): Pod => ({
  metadata: { name: 'web', namespace: 'default', uid: 'u' },
  spec: { containers: [], nodeName: 'n' },
  status: { containerStatuses: [{ name: 'app', image: '', imageID: '', ready: true, restartCount: 0, ...status }] },
});
const ended = (containerID: string): object => ({ terminated: { containerID, exitCode: 0 } });

void t.test('sourcesOfPod lists the container runs whose logs can be requested', (t) => {
  const cases: [string, object, current: string[], previous: string[]][] = [
    ['waits for its first start', { state: { waiting: {} } }, [], []],
    ['runs', { state: { running: {} }, containerID: 'c1' }, ['c1'], []],
    ['runs again', { state: { running: {} }, containerID: 'c2', lastState: ended('c1') }, ['c2'], ['c1']],
    ['has ended', { state: ended('c1'), containerID: 'c1' }, ['c1'], []],
    ['waits after a crash', { state: { waiting: {} }, lastState: ended('c1') }, ['c1'], ['c1']],
  ];
  for (const [name, status, current, previous] of cases) {
    const found = sourcesOfPod(podWith(status));
    t.strictSame(
      [found.current, found.previous].map((list) => list.map((each) => each.containerId)),
      [current, previous],
      name,
    );
  }
  t.strictSame(
    sourcesOfPod(podWith({ state: { running: {} }, containerID: 'c1' }), { includes: () => false }).current,
    [],
  );
  t.end();
});

void t.test('structuredLine parses the JSON formats of common logging libraries', (t) => {
  const cases: [string, unknown][] = [
    [
      '{"level":30,"time":1767323045678,"msg":"ready","port":80}',
      { clock: '03:04:05.678', level: 'INFO', message: 'ready', fields: { port: 80 } },
    ],
    [
      '{"level":"warning","ts":1767323045.678,"msg":"slow"}',
      { clock: '03:04:05.678', level: 'WARN', message: 'slow', fields: {} },
    ],
    [
      '{"severity":"ERROR","message":"no","timestamp":"2026-01-02T03:04:05Z"}',
      { clock: '03:04:05', level: 'ERROR', message: 'no', fields: {} },
    ],
    ['{"msg":"x","level":null,"time":"soon"}', { clock: 'soon', message: 'x', fields: { level: null } }],
    ['{"a":1}', undefined],
    ['{"msg":{"a":1}}', undefined],
    ['[1]', undefined],
    ['{ not JSON', undefined],
    ['null', undefined],
  ];
  for (const [text, parts] of cases) t.strictSame(structuredLine(text), parts, text);
  for (const time of ['1e999', '1e307', '-1e999']) t.equal(structuredLine(`{"msg":"x","time":${time}}`)?.message, 'x');
  t.end();
});
