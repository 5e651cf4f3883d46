import { Agent, request } from 'node:https';
import type { IncomingHttpHeaders } from 'node:http';
import type { KeyPair } from '../../testing/certificates.ts';

export interface RawAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface RawRequest {
  readonly method: string;
  /** the path, which is sent unchanged, even if it has `.` or `..` segments */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

const timeoutMs = 120_000;
/** How long to read a streaming response, such as a watch. */
const enoughMs = 100;

export class RawClient {
  readonly #agent: Agent;
  readonly #port: number;

  constructor(port: number, ca: string, identity?: KeyPair) {
    this.#port = port;
    this.#agent = new Agent({ keepAlive: true, maxSockets: 4, ca, ...identity });
  }

  /** Sends a request. Rejects if no answer begins in time, or if the connection breaks. */
  send(raw: RawRequest): Promise<RawAnswer> {
    const { method, path, headers = {}, body } = raw;
    return new Promise((resolve, reject) => {
      const sent = request(
        { host: '127.0.0.1', port: this.#port, agent: this.#agent, method, path, headers, timeout: timeoutMs },
        (answer) => {
          const chunks: Buffer[] = [];
          const done = (): void =>
            resolve({ status: answer.statusCode ?? 0, headers: answer.headers, body: Buffer.concat(chunks) });
          answer.on('data', (chunk: Buffer) => chunks.push(chunk));
          answer.once('end', done);
          answer.once('error', reject);
          if (answer.headers['content-length'] !== undefined || method === 'HEAD') return;
          const timer = setTimeout(() => {
            answer.off('error', reject).on('error', () => {});
            done();
            sent.destroy();
          }, enoughMs);
          answer.once('end', () => clearTimeout(timer));
        },
      );
      sent.once('timeout', () => sent.destroy(new Error(`no answer in ${timeoutMs} ms`)));
      sent.on('error', (error) => {
        // retry the request if the server closed the keep-alive connection after the previous response
        if (sent.reusedSocket && (error as NodeJS.ErrnoException).code === 'ECONNRESET') resolve(this.send(raw));
        else reject(error);
      });
      if (body !== undefined) sent.setHeader('content-length', body.length);
      sent.end(body);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}
