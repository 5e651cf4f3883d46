import { headerBytesMax } from '../../base/http/http-limits.ts';
import { readAtMost } from '../../base/http/read-at-most.ts';
import { goJson } from '../../api/meta/go-text.ts';
import { withMarkedIntegers } from '../../api/meta/large-integer.ts';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import { sleep, systemClock } from '../../base/clock.ts';
import { linkedAbort, unlessAborted } from '../../base/abort.ts';
import { addressOf } from '../../base/net/host-port.ts';
import { expectServerName } from '../../base/net/server-name.ts';
import { startTimeout } from '../../base/time/timeout.ts';
import { allowPartialTrustChain } from '../../base/crypto/trusted-certificates.ts';
import type { Egress } from './egress.ts';
import type { HostPort } from './service-endpoints.ts';
import { connectionErrorText, refusalText, WebhookCallFailure } from './webhook-failure.ts';

/** The server of a webhook, from a kubeconfig or from a `clientConfig` in the API. Certificates are PEM. */
export interface WebhookTarget {
  /** without a query */
  readonly url: string;
  /** where to connect if the URL names a Service */
  readonly endpoint?: HostPort;
  /** default: the system's CAs */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** the name that the server's certificate must have; default: the URL's host */
  readonly serverName?: string;
  readonly insecure?: boolean;
  /** returns the headers that authenticate us; called for each request, because a token file can change */
  readonly identity?: () => Readonly<Record<string, string | readonly string[]>>;
}

interface Answer {
  readonly code: number;
  readonly text: string;
  readonly retryAfter: string | undefined;
}

/** Large, because an admission webhook can answer with a base64-encoded patch that replaces a whole object. */
const answerBytesMax = 16 * 1024 * 1024;
/** client-go's limit on retries after a Retry-After. */
const retriesMax = 10;

const tlsOptions = (target: WebhookTarget, host: string): RequestOptions => {
  const { ca, cert, key, insecure = false, serverName = host } = target;
  const isDialedIp = isIP(serverName) !== 0 && serverName === host && target.endpoint === undefined;
  return {
    ca,
    cert,
    key,
    allowPartialTrustChain,
    rejectUnauthorized: !insecure,
    // Node.js checks the dialed address by itself. It never reuses the connection of a request with its own check
    ...(isDialedIp ? { servername: '' } : expectServerName(serverName)),
  };
};

const tooLong = (bytesMax: number): Error => new WebhookCallFailure(`the answer has more than ${bytesMax} bytes`);

/** Sends the request. Resolves when the response's headers have arrived. */
const send = (options: RequestOptions, body: string): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const call = (options.protocol === 'https:' ? httpsRequest : httpRequest)(options);
    let hasResponse = false;
    call.on('response', (response) => {
      hasResponse = true;
      resolve(response);
    });
    call.on('error', (error: NodeJS.ErrnoException) => {
      // retry, because the server may have closed the idle connection just as we reused it
      if (call.reusedSocket && error.code === 'ECONNRESET' && !hasResponse) resolve(send(options, body));
      else reject(error);
    });
    call.end(body);
  });

const exchange = async (options: RequestOptions, body: string): Promise<Answer> => {
  const response = await send(options, body);
  const text = (await readAtMost(response, answerBytesMax, tooLong)).toString();
  return { code: response.statusCode ?? 0, text, retryAfter: response.headers['retry-after'] };
};

/** Returns how long to wait before the next attempt; undefined if the server does not ask for one. */
const retryDelayMs = ({ code, retryAfter = '' }: Answer): number | undefined =>
  (code === 429 || code >= 500) && /^\d+$/.test(retryAfter) ? Number(retryAfter) * 1000 : undefined;

/**
 * Posts JSON to webhooks, as client-go does for kube-apiserver. Calls reject with a WebhookCallFailure. `timeoutMs`
 * limits the whole call, including the response body and any retries after a Retry-After. For webhooks that are also
 * retried after other errors, see `withBackoff`.
 */
export class WebhookClient {
  readonly #egress: Egress;
  readonly #ended = new AbortController();

  constructor(egress: Egress) {
    this.#egress = egress;
  }

  /** Returns the JSON of the response. */
  async ask(target: WebhookTarget, body: unknown, timeoutMs: number): Promise<unknown> {
    const text = await this.send(target, goJson(body), timeoutMs);
    try {
      return JSON.parse(withMarkedIntegers(text)) as unknown;
    } catch {
      const reason = `couldn't get version/kind; json parse error: invalid JSON in the answer`;
      throw new WebhookCallFailure(reason, { code: 200 });
    }
  }

  /** Posts JSON text, and returns the text of the response. */
  async send(target: WebhookTarget, body: string, timeoutMs: number): Promise<string> {
    const { controller, unlink } = linkedAbort([this.#ended.signal]);
    const { signal } = controller;
    const onTimeout = (): void => controller.abort(new WebhookCallFailure('context deadline exceeded'));
    const cancel = startTimeout(timeoutMs, onTimeout);
    try {
      for (let retries = 0; ; retries++) {
        const answer = await this.#post(target, body, timeoutMs, signal);
        const { code, text, retryAfter } = answer;
        if (code >= 200 && code <= 206) return text;
        const delayMs = retryDelayMs(answer);
        if (delayMs === undefined || retries === retriesMax) {
          throw new WebhookCallFailure(refusalText(code, text), { code, asksForRetry: retryAfter !== undefined });
        }
        await sleep(delayMs, systemClock, signal);
      }
    } finally {
      cancel();
      unlink();
    }
  }

  async #post(target: WebhookTarget, body: string, timeoutMs: number, signal: AbortSignal): Promise<Answer> {
    const { endpoint, identity } = target;
    const shown = `${target.url}?timeout=${timeoutMs / 1000}s`;
    const url = new URL(shown);
    const { protocol } = url;
    const named = addressOf(shown);
    const { host, port } = endpoint ?? named;
    try {
      const options: RequestOptions = {
        protocol,
        method: 'POST',
        maxHeaderSize: headerBytesMax,
        host,
        port,
        path: `${url.pathname}${url.search}`,
        headers: {
          'content-type': 'application/json',
          accept: 'application/json, */*',
          host: /(?<=\/\/)[^/]*/.exec(shown)?.[0], // URL.host omits a default port
          'user-agent': 'kube-apiserver',
          ...(identity?.() as Record<string, string | string[]> | undefined),
        },
        signal,
        ...(protocol === 'https:' && tlsOptions(target, named.host)),
        ...(await this.#egress.towards({ host, protocol }, endpoint === undefined ? 'controlplane' : 'cluster')),
      };
      return await unlessAborted(exchange(options, body), signal); // a request that waits for a socket ignores `signal`
    } catch (error) {
      if (error instanceof WebhookCallFailure && error !== signal.reason) throw error;
      const reason = signal.aborted
        ? (signal.reason as Error).message
        : connectionErrorText(error as NodeJS.ErrnoException, host, port);
      throw new WebhookCallFailure(`Post "${shown}": ${reason}`, { cause: error });
    }
  }

  /** Aborts running calls. */
  close(): void {
    this.#ended.abort(new WebhookCallFailure('the server is stopping'));
  }
}
