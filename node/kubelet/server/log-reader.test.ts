import { once } from 'node:events';
import { appendFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { containerState } from '../../cri/types.ts';
import { containerLogs } from './container-logs.ts';
import { deletedPods } from './deleted-pods.ts';
import type { LogOptions } from './log-options.ts';
import { readLog } from './log-reader.ts';

const all: LogOptions = { follow: false, previous: false, timestamps: false };
const line = (second: number, text: string, tag = 'F'): string =>
  `2026-01-02T03:04:0${second}.000000000Z stdout ${tag} ${text}\n`;
const text = line(1, 'one') + line(2, 'tw', 'P') + line(2, 'o') + 'no log line at all\n' + line(3, 'three');

async function fileWith(t: Test, content: string): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'kuorum-log-'));
  t.teardown(() => rm(dir, { recursive: true }));
  await writeFile(join(dir, '0.log'), content);
  return join(dir, '0.log');
}

async function read(path: string, options: Partial<LogOptions>, isRunning = async () => false): Promise<string> {
  const source = { path, clock: systemClock, signal: AbortSignal.timeout(60_000), isRunning };
  let out = '';
  for await (const piece of readLog(source, { ...all, ...options })) out += piece.toString();
  return out;
}

void t.test('readLog returns the requested lines', async (t) => {
  const path = await fileWith(t, text);
  const cases: [name: string, options: Partial<LogOptions>, out: string][] = [
    ['all; partial lines are joined, and malformed lines are skipped', {}, 'one\ntwo\nthree\n'],
    ['the last line', { tailLines: 1 }, 'three\n'],
    ['none', { tailLines: 0 }, ''],
    ['tailLines above the number of lines', { tailLines: 99 }, 'one\ntwo\nthree\n'],
    ['the first bytes', { limitBytes: 5 }, 'one\nt'],
    ['since a time', { sinceMs: Date.parse('2026-01-02T03:04:03Z') }, 'three\n'],
    [
      'timestamps, at the start of a line only',
      { timestamps: true, tailLines: 4 },
      '2026-01-02T03:04:02.000000000Z two\n2026-01-02T03:04:03.000000000Z three\n',
    ],
  ];
  for (const [name, options, out] of cases) t.equal(await read(path, options), out, name);
});

void t.test('readLog finds the last lines even if they span several read chunks', async (t) => {
  const long = 'x'.repeat(50_000);
  const path = await fileWith(t, line(1, `a${long}`) + line(2, `b${long}`) + line(3, `c${long}`));
  t.equal(await read(path, { tailLines: 2 }), `b${long}\nc${long}\n`);
});

void t.test('readLog follows a file until its container has ended', async (t) => {
  const path = await fileWith(t, line(1, 'one'));
  let checks = 0;
  const isRunning = async (): Promise<boolean> => {
    checks++;
    if (checks === 1) await appendFile(path, line(2, 'two'));
    return checks < 3;
  };
  t.equal(await read(path, { follow: true, tailLines: 0 }, isRunning), 'two\n');
});

void t.test('readLog reports a missing file', async (t) => {
  await t.rejects(read('/nowhere/0.log', {}), /failed to try resolving symlinks in path "\/nowhere\/0.log"/);
});

void t.test('a client that follows an empty log still gets the response headers', async (t) => {
  const status = { logPath: await fileWith(t, ''), state: containerState.running };
  const containerStatuses = [{ name: 'c', containerID: 'x://1', state: { running: {} } }];
  const pod = { spec: { containers: [{ name: 'c' }] }, status: { containerStatuses } };
  const options = { podNamed: () => pod, clock: systemClock, cri: { call: async () => ({ status }) } };
  const asked = { options, parts: ['', 'default', 'p', 'c'], query: new URLSearchParams('follow=true') };
  const server = createServer((request, response) => void containerLogs({ ...asked, request, response } as never));
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const answer = await fetch(url, { signal: AbortSignal.timeout(20_000) });
  t.equal(answer.status, 200);
  await answer.body?.cancel();
});

void t.test('in the log of a deleted pod, each run begins on a new line', async (t) => {
  const runs = [line(1, 'a', 'P'), '', line(2, 'b'), line(3, 'c', 'P')];
  const paths = await Promise.all(runs.map((run) => fileWith(t, run)));
  const options = { deletedLogs: { pathsOf: async () => paths }, clock: systemClock };
  const asked = { options, parts: ['', 'uid', 'c'], query: new URLSearchParams() };
  const server = createServer((request, response) => void deletedPods({ ...asked, request, response } as never));
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const answer = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  t.equal(await answer.text(), 'a\nb\nc');
});

void t.test('readLog joins the lines of one read into one piece', async (t) => {
  const path = await fileWith(t, line(1, 'a').repeat(100));
  const source = { path, clock: systemClock, signal: new AbortController().signal, isRunning: async () => false };
  const pieces: string[] = [];
  for await (const piece of readLog(source, all)) pieces.push(piece.toString());
  t.strictSame(pieces, ['a\n'.repeat(100)]);
});

void t.test('the kubelet stops reading a log if its client has already disconnected', async (t) => {
  const logPath = await fileWith(t, text);
  const containerStatuses = [{ name: 'c', containerID: 'x://1', state: { running: {} } }];
  const pod = { spec: { containers: [{ name: 'c' }] }, status: { containerStatuses } };
  const cri = { call: async () => ({ status: { logPath, state: server.listening && containerState.running } }) };
  const options = { podNamed: () => pod, deletedLogs: { pathsOf: async () => [logPath] }, clock: systemClock, cri };
  const asked = { options, parts: ['', 'default', 'p', 'c'], query: new URLSearchParams('follow=true') };
  const server = createServer();
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  for (const handler of [containerLogs, deletedPods]) {
    const client = get(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).on('error', () => {});
    const [request, response] = (await once(server, 'request')) as [IncomingMessage, ServerResponse];
    client.destroy();
    await once(response, 'close');
    await Promise.race([handler({ ...asked, request, response } as never), once(AbortSignal.timeout(5000), 'abort')]);
    t.ok(response.writableEnded, handler.name);
  }
});
