import t from 'tap';
import { objectOf, recordOf } from '../../diagnosis/testing/problems-in.ts';
import type { LogBatch } from '../model/log-lines.ts';
import type { ApiAccess } from './api-access.ts';
import { showLogs } from './show-logs.ts';

void t.test('showLogs sends each line once if the stream of the log breaks', async (t) => {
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
  const request = { kind: 'pods', namespace: 'shop', name: 'web', container: '', previous: false };
  const done = new AbortController();
  const texts: string[] = [];
  const send = async ({ lines }: LogBatch): Promise<void> => {
    texts.push(...lines.map(({ text }) => text));
    if (texts.includes('line 2')) done.abort();
  };
  await showLogs(api, record)(request, { signal: done.signal, send, onMore: () => {} });
  t.strictSame(texts, ['line 1', 'line 2']);
});
