/** HTTP/1.1 and HTTP/2 clients that can read slowly, and disconnect at any stage of a request. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { connect, constants, type ClientHttp2Session } from 'node:http2';
import { Agent, request } from 'node:https';
import type { Readable, Writable } from 'node:stream';
import { sleep } from '../../../base/clock.ts';

export const stages = ['head', 'half of the body', 'request', 'head of the answer', 'part of the answer'] as const;

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly body: Buffer;
  /** whether to send Content-Length; without that header, HTTP/1.1 uses chunked encoding */
  readonly hasLength: boolean;
  readonly readsSlowly: boolean;
  /** the client disconnects after this stage */
  readonly leavesAfter: (typeof stages)[number] | undefined;
}

export interface Credentials {
  readonly ca: string;
  readonly cert?: string;
  readonly key?: string;
  readonly token?: string;
}

interface Exchange {
  readonly request: Writable;
  readonly answer: Promise<{ readonly code: number; readonly body: Readable }>;
  leave(): void;
}

export interface RawClient {
  begin(method: string, path: string, headers: Record<string, string>): Exchange;
  close(): void;
}

const authorization = ({ token }: Credentials): Record<string, string> =>
  token === undefined ? {} : { authorization: `Bearer ${token}` };

/** Returns a client that reuses one connection, and opens a new one after a call has disconnected. */
export function http1Client(port: number, credentials: Credentials): RawClient {
  const agent = new Agent({ ...credentials, keepAlive: true, maxSockets: 1 });
  return {
    begin(method, path, own) {
      const headers = { ...own, ...authorization(credentials) };
      const sent = request({ host: '127.0.0.1', port, agent, method, path, headers });
      sent.on('error', () => {}).flushHeaders();
      const answered = once(sent, 'response') as Promise<[IncomingMessage]>;
      const answer = answered.then(([body]) => ({ code: body.statusCode ?? 0, body }));
      return { request: sent, answer, leave: () => sent.destroy() };
    },
    close: () => agent.destroy(),
  };
}

/** Returns an HTTP/2 client. To abandon a call, it alternates between resetting the stream and closing the socket. */
export function http2Client(port: number, credentials: Credentials): RawClient {
  let session: ClientHttp2Session | undefined;
  let leaves = 0;
  const close = (): void => {
    session?.destroy();
    session = undefined;
  };
  return {
    begin(method, path, own) {
      session ??= connect(`https://127.0.0.1:${port}`, credentials).on('error', () => {});
      const headers = { ':method': method, ':path': path, ...own, ...authorization(credentials) };
      const stream = session.request(headers, { endStream: false }).on('error', () => {});
      const answered = once(stream, 'response') as Promise<[{ ':status': number }]>;
      const answer = answered.then(([head]) => ({ code: head[':status'], body: stream }));
      const reset = (): void => {
        stream.close(constants.NGHTTP2_CANCEL);
        stream.destroy();
      };
      return { request: stream, answer, leave: () => (leaves++ % 2 === 0 ? reset() : close()) };
    },
    close,
  };
}

/** Returns the response; undefined if the client has disconnected. */
export async function perform(client: RawClient, call: Call): Promise<{ code: number; body: Buffer } | undefined> {
  const { method, path, body, leavesAfter } = call;
  const length = call.hasLength && { 'content-length': String(body.length) };
  const exchange = client.begin(method, path, { 'content-type': 'application/json', ...length });
  exchange.answer.catch(() => {});
  const leave = async (): Promise<undefined> => {
    await sleep(3);
    exchange.leave();
    return undefined;
  };
  if (leavesAfter === 'head') return leave();
  exchange.request.write(body.subarray(0, body.length >> 1));
  if (leavesAfter === 'half of the body') return leave();
  exchange.request.end(body.subarray(body.length >> 1));
  if (leavesAfter === 'request') return leave();
  const answer = await exchange.answer;
  answer.body.on('error', () => {});
  if (leavesAfter === 'head of the answer') return leave();
  if (leavesAfter === 'part of the answer') return once(answer.body, 'readable').then(leave);
  const parts: Buffer[] = [];
  for await (const part of answer.body) {
    parts.push(part as Buffer);
    if (call.readsSlowly && parts.length % 8 === 1) await sleep(5);
  }
  return { code: answer.code, body: Buffer.concat(parts) };
}
