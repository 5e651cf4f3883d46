import { request as plainRequest, type IncomingMessage } from 'node:http';
import { request as tlsRequest, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';

export interface Answer {
  readonly code: number;
  readonly text: string;
}

/**
 * Sends one request on a new connection, and follows no redirect. Unlike `fetch`, it can set any header, such as Host,
 * and TLS options. By default it rejects after a minute of silence.
 */
export async function sendRequest(url: string, options: RequestOptions = {}): Promise<Answer> {
  const request = url.startsWith('https:') ? tlsRequest : plainRequest;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const call = request(url, { agent: false, timeout: 60_000, ...options }, resolve);
    call.on('timeout', () => call.destroy(new Error(`no answer from ${url}`)));
    call.on('error', reject).end();
  });
  return { code: response.statusCode ?? 0, text: await text(response) };
}
