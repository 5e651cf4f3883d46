import t from 'tap';
import { untilAborted } from '../../base/abort.ts';
import { objectOf, recordOf } from '../../diagnosis/testing/problems-in.ts';
import type { LogBatch } from '../model/log-lines.ts';
import type { ApiAccess } from './api-access.ts';
import { showLogs } from './show-logs.ts';

void t.test('showLogs repeats no line when it reopens a broken log stream', async (t) => {
  let log = '';
  let streams = 0;
  async function* stream(): AsyncGenerator<Buffer> {
    streams++;
    log += `2026-01-01T12:00:00.00000000${streams}Z line ${streams}\n`;
    yield Buffer.from(log);
    throw new Error('connection reset');
  }
  const api = { pathOf: async () => '/log', transport: { stream } } as unknown as ApiAccess;
  const record = recordOf([objectOf('v1/Pod', 'web', { spec: { containers: [{ name: 'app' }] } })]);
  const request = { kind: 'pods', namespace: 'shop', name: 'web', previous: false };
  const done = new AbortController();
  const texts: string[] = [];
  const send = async ({ lines }: LogBatch): Promise<void> => {
    texts.push(...lines.map(({ text }) => text));
    if (texts.includes('line 2')) done.abort();
  };
  await showLogs(api, record)(request, { signal: done.signal, send, onMore: () => {} });
  t.strictSame(texts, ['line 1', 'line 2']);
});

/** Returns the first batch that contains log lines. */
async function firstBatch(stream: (request: { path: string; signals: [AbortSignal] }) => unknown, names = ['app']) {
  const api = { pathOf: async () => '/log', transport: { stream } } as unknown as ApiAccess;
  const record = recordOf([objectOf('v1/Pod', 'web', { spec: { containers: names.map((name) => ({ name })) } })]);
  const request = { kind: 'pods', namespace: 'shop', name: 'web', previous: false };
  const done = new AbortController();
  const batches: LogBatch[] = [];
  const send = async (batch: LogBatch): Promise<void> => {
    batches.push(batch);
    if (batch.lines.length > 0) done.abort();
  };
  await showLogs(api, record)(request, { signal: done.signal, send, onMore: () => {} });
  return batches.at(-1);
}

void t.test('showLogs clears an earlier failure once the container has started', async (t) => {
  let streams = 0;
  const batch = await firstBatch(async function* ({ signals }) {
    if (streams++ === 0) throw new Error('waiting to start');
    yield Buffer.from('2026-01-01T12:00:00Z up\n');
    await untilAborted(signals[0]);
  });
  t.strictSame(batch?.failures, []);
});

void t.test('showLogs sends a last line that has no newline', async (t) => {
  const batch = await firstBatch(async function* () {
    yield Buffer.from('2026-01-01T12:00:00Z up\n2026-01-01T12:00:01Z fatal');
  });
  t.strictSame(
    batch?.lines.map(({ text }) => text),
    ['up', 'fatal'],
  );
});

void t.test("showLogs skips the kubelet's own lines, which have no timestamp", async (t) => {
  const batch = await firstBatch(async function* () {
    yield Buffer.from('2026-01-01T12:00:00Z up\nunable to retrieve container logs\n');
  });
  t.strictSame(
    batch?.lines.map(({ text }) => text),
    ['up'],
  );
});

void t.test('showLogs keeps the failure of a container while it reads another one of the pod', async (t) => {
  const stream = async ({ path }: { path: string }): Promise<Buffer[]> => {
    if (path.includes('container=app')) throw new Error('app is waiting to start');
    await new Promise((resolve) => void setImmediate(resolve));
    return [Buffer.from('2026-01-01T12:00:00Z up\n')];
  };
  t.strictSame((await firstBatch(stream, ['app', 'sidecar']))?.failures, ['web: app is waiting to start']);
});
