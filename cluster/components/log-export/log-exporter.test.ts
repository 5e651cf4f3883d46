import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  copyFileSync,
} from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import t from 'tap';
import type { Test } from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { seededRandom, systemRandom } from '../../../base/random.ts';
import { eventually } from '../../../testing/eventually.ts';
import { loadProto } from '../../../wire/proto/load.ts';
import { otlpLogsProto } from '../../../wire/proto/otlp-logs.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { layoutOf } from '../../state/layout/layout.ts';
import { saveState } from '../../state/layout/state.ts';
import { Collector, outcomeOf } from './collector.ts';
import { exportSettingsOf } from './export-settings.ts';
import { LogFinder } from './find-logs.ts';
import { LogExporter, type Progress } from './log-exporter.ts';
import { resourceOf } from './pod-facts.ts';

interface Exported {
  readonly resourceLogs: readonly {
    readonly resource: { readonly attributes: readonly { readonly key: string; readonly value: object }[] };
    readonly scopeLogs: readonly {
      readonly logRecords: readonly { readonly body: { readonly stringValue: string } }[];
    }[];
  }[];
}
const requests = loadProto(otlpLogsProto).codec<Exported>('opentelemetry.ExportLogsServiceRequest');

type Answer = (response: ServerResponse) => void;

/** Starts a fake collector. It answers with the responses queued in `first`, and accepts logs when none are left. */
async function startReceiver(t: Test) {
  const texts: string[] = [];
  const resources: Set<string> = new Set();
  const first: Answer[] = [];
  const take = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const chunks: Buffer[] = await Array.fromAsync(request as AsyncIterable<Buffer>);
    const answer = first.shift();
    if (answer !== undefined) return answer(response);
    const body = gunzipSync(Buffer.concat(chunks));
    const isJson = request.headers['content-type'] === 'application/json';
    const { resourceLogs } = isJson ? (JSON.parse(body.toString()) as Exported) : requests.decode(body);
    for (const { resource, scopeLogs } of resourceLogs) {
      resources.add(
        resource.attributes
          .map(({ key, value }) => `${key}=${String(Object.values(value).find((each) => each !== undefined))}`)
          .join(' '),
      );
      texts.push(...scopeLogs.flatMap(({ logRecords }) => logRecords.map((record) => record.body.stringValue)));
    }
    response.end();
  };
  const server = createServer((request, response) => void take(request, response));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  return { texts, resources, first, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

const line = (text: string, tag = 'F'): string => `2026-01-02T03:04:05.678901234Z stdout ${tag} ${text}\n`;

void t.test(
  'each line is exported once, across rotations, restarts, a full disk and an unavailable collector',
  async (t) => {
    const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-logs-'));
    t.teardown(() => rmSync(dataDir, { recursive: true, force: true }));
    const receiver = await startReceiver(t);
    const layout = layoutOf({ ...parseClusterConfig('nodes: {count: 1}', 'c'), dataDir });
    const otlp = { ...layout.config.otlp, endpoint: receiver.url };
    const folder = join(dataDir, 'node-1', 'logs', 'pods', 'shop_web-1_uid-1', 'app');
    const own = join(layout.logDir, 'front.log');
    const log = join(folder, '0.log');
    mkdirSync(folder, { recursive: true });
    mkdirSync(layout.logDir);
    let progress: Progress = { logs: {}, events: 0 };
    let saves = 0;

    const start = (environment = {}): (() => Promise<void>) => {
      const settings = exportSettingsOf(otlp, environment);
      if (settings === undefined) throw new Error('no settings');
      const collector = new Collector(settings, systemClock, systemRandom);
      const abort = new AbortController();
      const exporter = new LogExporter({
        finder: new LogFinder(layout, settings.kinds),
        facts: {
          resourceOf: (run) => Promise.resolve(resourceOf(run, { labels: { 'app.kubernetes.io/name': 'web' } })),
        },
        collector,
        attributes: {},
        progress,
        save(next) {
          if (saves++ === 0) throw new Error('the disk is full');
          progress = next;
        },
        log: silentLog,
        clock: systemClock,
      });
      const running = exporter.run(abort.signal);
      return async () => {
        abort.abort();
        await running;
        collector.close();
      };
    };

    const expected = ['one', 'two'];
    const arrived = (): Promise<void> =>
      eventually(`${expected.length} lines`, () => Promise.resolve(receiver.texts.length >= expected.length));
    appendFileSync(log, line('one'));
    appendFileSync(own, `${JSON.stringify({ level: 30, time: '2026-01-02T03:04:05.678Z', msg: 'two' })}\n`);
    receiver.first.push((response) => response.writeHead(503, { 'retry-after': '0' }).end());
    let stop = start();
    await arrived();

    renameSync(log, `${log}.20260102-030406`);
    appendFileSync(`${log}.20260102-030406`, line('three'));
    appendFileSync(log, line('fo', 'P'));
    appendFileSync(own, '{"msg":"five"}\n');
    copyFileSync(own, `${own}.1`);
    truncateSync(own);
    await stop();
    appendFileSync(log, line('ur'));
    appendFileSync(own, 'six\n');
    expected.push('three', 'four', 'five', 'six');
    stop = start({ OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json' });
    await arrived();

    receiver.first.push((response) => response.writeHead(400).end('not now'));
    appendFileSync(log, line('refused'));
    await eventually('the collector has refused the line', () => Promise.resolve(receiver.first.length === 0));
    appendFileSync(log, line('seven'));
    expected.push('seven');
    await arrived();
    await stop();

    // a backlog that is read in several chunks, so that lines and partial lines cross chunk boundaries
    const random = seededRandom(1);
    for (let i = 0; i < 400; i++) {
      const text = `${i} `.padEnd(10 + random.below(8000), 'x');
      const cut = random.below(text.length);
      appendFileSync(log, i % 2 === 0 ? line(text) : line(text.slice(0, cut), 'P') + line(text.slice(cut)));
      appendFileSync(own, `own ${text}\n`);
      expected.push(text, `own ${text}`);
    }
    stop = start();
    await arrived();
    const part = 'y'.repeat(16_384);
    appendFileSync(log, line(part, 'P').repeat(40) + line(part) + line('last'));
    expected.push('last');
    await eventually('the last line', () => Promise.resolve(receiver.texts.includes('last')));
    await stop();

    rmSync(folder, { recursive: true });
    stop = start();
    await eventually('the checkpoint omits the deleted log', () => {
      appendFileSync(own, 'later\n');
      return Promise.resolve(Object.keys(progress.logs).length === 1);
    });
    await stop();
    expected.push(...receiver.texts.filter((text) => text === 'later'));

    const pieces = receiver.texts.filter((text) => text.startsWith('y'));
    t.equal(pieces.join('').length, 41 * part.length, 'a record that is larger than a chunk is split, but complete');
    expected.push(...pieces);
    t.strictSame(receiver.texts.toSorted(), expected.toSorted());
    t.match(
      [...receiver.resources].find((each) => each.includes('k8s.pod.name=web-1')),
      /service\.name=web .*k8s\.container\.name=app/,
    );
  },
);

void t.test('the logs of a node are found while it is added and removed, so that none is sent twice', (t) => {
  const dataDir = t.testdir({ 'node-2': { logs: { pods: { ns_p_u: { c: { '0.log': '' } } } } } });
  const scale = (count: number) => saveState({ ...parseClusterConfig(`nodes: {count: ${count}}`, 'c'), dataDir });
  const finder = new LogFinder(scale(1), ['containers']);
  for (const count of [2, 1, 2]) {
    scale(count);
    t.equal(finder.find(0)[0]?.id, 'u/c/0');
  }
  t.end();
});

void t.test('status 200 counts as accepted, regardless of the response body', (t) => {
  for (const text of ['', 'ok', '[]', 'null']) {
    const answer = { code: 200, retryAfter: undefined, contentType: 'application/json', body: Buffer.from(text) };
    t.strictSame(outcomeOf(answer, 0), { type: 'taken', rejected: 0, why: '' });
  }
  t.end();
});

void t.test('only 429, 502, 503 and 504 are retried (OTLP, "Retryable Response Codes")', (t) => {
  const answer = { retryAfter: undefined, contentType: '', body: Buffer.alloc(0) };
  const codes = Array.from({ length: 200 }, (_, i) => 400 + i);
  t.strictSame(
    codes.filter((code) => outcomeOf({ ...answer, code }, 0).type === 'later'),
    [429, 502, 503, 504],
  );
  t.end();
});

void t.test('each warning about refused records gives the reason, and a stop reports the rest', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir: t.testdir({ logs: { 'front.log': 'a\n' } }) });
  const warnings: object[] = [];
  const abort = new AbortController();
  let requests = 0;
  await new LogExporter({
    finder: new LogFinder(layout, ['components']),
    facts: { resourceOf: async () => ({}) },
    collector: { deliver: async () => ({ type: 'refused', why: `HTTP ${401 + requests++}` }) },
    attributes: {},
    progress: { logs: {}, events: 0 },
    save: () => (requests === 1 ? appendFileSync(join(layout.logDir, 'front.log'), 'b\n') : abort.abort()),
    log: { ...silentLog, warn: (fields) => void warnings.push(fields) },
    clock: { ...systemClock, monotonicMs: () => 0 },
  }).run(abort.signal);
  t.strictSame(
    warnings,
    ['HTTP 401', 'HTTP 402'].map((why) => ({ records: 1, bytes: 0, parts: 0, why })),
  );
});

void t.test('a log that cannot be read causes a warning, and does not stop the export of others', async (t) => {
  const dataDir = t.testdir();
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir });
  mkdirSync(join(layout.logDir, 'a.log', 'not-a-file'), { recursive: true });
  symlinkSync('b.log', join(layout.logDir, 'b.log'));
  appendFileSync(join(layout.logDir, 'c.log'), 'readable\n');
  const texts: string[] = [];
  const warnings: unknown[] = [];
  const abort = new AbortController();
  const running = new LogExporter({
    finder: new LogFinder(layout, ['components']),
    facts: { resourceOf: () => Promise.resolve({}) },
    collector: {
      deliver(groups) {
        texts.push(...groups.flatMap(({ records }) => records.map(({ text }) => text)));
        return Promise.resolve({ type: 'taken', rejected: 0, why: '' });
      },
    },
    attributes: {},
    progress: { logs: {}, events: 0 },
    save() {},
    log: { ...silentLog, warn: (fields) => void warnings.push(fields) },
    clock: systemClock,
  }).run(abort.signal);
  abort.abort();
  await running;
  t.strictSame(texts, ['readable']);
  t.match(warnings, [{ error: /ELOOP/ }]);
  t.equal(warnings.length, 1);
});
