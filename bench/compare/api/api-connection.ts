import { connect } from 'node:http2';
import type { ClientHttp2Session, ClientHttp2Stream } from 'node:http2';

export interface ApiAnswer {
  readonly status: number;
  readonly body: Buffer;
}

const windowBytes = 16 * 1024 * 1024;

/** PEM */
export interface ClientPair {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
}

/**
 * One HTTP/2 connection to an API server, with a token or a client certificate.
 * Like h2load, it does not check the server's certificate.
 */
export class ApiConnection {
  readonly #session: ClientHttp2Session;
  readonly #token: string | undefined;

  constructor(url: string, identity: string | ClientPair) {
    const isToken = typeof identity === 'string';
    this.#token = isToken ? identity : undefined;
    const settings = { initialWindowSize: windowBytes };
    this.#session = connect(url, { rejectUnauthorized: false, settings, ...(isToken ? {} : identity) });
    this.#session.once('connect', () => this.#session.setLocalWindowSize(windowBytes));
    // each stream reports its own error
    this.#session.on('error', () => undefined);
  }

  #send(method: string, path: string, body?: string): ClientHttp2Stream {
    const headers = {
      ':method': method,
      ':path': path,
      ...(this.#token !== undefined && { authorization: `Bearer ${this.#token}` }),
      accept: 'application/json',
    };
    const stream = this.#session.request(
      body === undefined ? headers : { ...headers, 'content-type': 'application/json' },
      { endStream: body === undefined },
    );
    if (body !== undefined) stream.end(body);
    return stream;
  }

  request(method: string, path: string, body?: string): Promise<ApiAnswer> {
    return new Promise((resolve, reject) => {
      const stream = this.#send(method, path, body);
      const chunks: Buffer[] = [];
      let status = 0;
      stream.on('response', (headers) => (status = Number(headers[':status'])));
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      stream.on('error', reject);
      stream.on('close', () =>
        status === 0
          ? reject(new Error(`${method} ${path}: no answer`))
          : resolve({ status, body: Buffer.concat(chunks) }),
      );
    });
  }

  /** Passes the answer's data to `onData`. Resolves when the answer begins. */
  watch(path: string, onData: (chunk: Buffer) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const stream = this.#send('GET', path);
      stream.on('response', (headers) =>
        headers[':status'] === 200 ? resolve() : reject(new Error(`${path}: ${headers[':status']}`)),
      );
      stream.on('data', onData);
      stream.on('error', reject);
    });
  }

  close(): void {
    this.#session.destroy();
  }
}
