import { request as httpRequest, Agent, type IncomingMessage } from 'node:http';
import { request as httpsRequest, Agent as TlsAgent } from 'node:https';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { linkedAbort } from '../../../base/abort.ts';
import { sleep, type Clock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Random } from '../../../base/random.ts';
import { timeoutSignal } from '../../../base/time/timeout.ts';
import { Backoff } from '../../../client/backoff.ts';
import { encodeLogs, mediaTypes, rejectedIn } from './encode-logs.ts';
import type { ExportSettings } from './export-settings.ts';
import type { LogGroup } from './log-record.ts';

const compressed = promisify(gzip);
const answerBytesMax = 64 * 1024;
const backoffBounds = { baseMs: 1000, maxMs: 30_000 };
/** https://opentelemetry.io/docs/specs/otlp/#retryable-response-codes */
const retryableCodes: ReadonlySet<number> = new Set([429, 502, 503, 504]);

export interface Answer {
  readonly code: number;
  readonly retryAfter: string | undefined;
  readonly contentType: string;
  readonly body: Buffer;
}

export type Outcome =
  | { readonly type: 'taken'; readonly rejected: number; readonly why: string }
  | { readonly type: 'refused'; readonly why: string }
  | { readonly type: 'later'; readonly why: string; readonly waitMs?: number };

/** Caps Retry-After, whose date may be far in the future if the collector's clock is ahead of ours. */
const waitMsMax = 5 * 60_000;

/** Parses Retry-After: seconds or a date. */
function waitMsOf(retryAfter: string | undefined, nowMs: number): number | undefined {
  if (retryAfter === undefined) return undefined;
  const ms = /^\d+$/.test(retryAfter) ? Number(retryAfter) * 1000 : Date.parse(retryAfter) - nowMs;
  return Number.isNaN(ms) ? undefined : Math.min(Math.max(0, ms), waitMsMax);
}

export function outcomeOf({ code, retryAfter, contentType, body }: Answer, nowMs: number): Outcome {
  if (code >= 200 && code < 300) {
    const { records, why } = rejectedIn(body, contentType);
    return { type: 'taken', rejected: records, why };
  }
  const why =
    `HTTP ${code} ${/^[\x20-\x7e\s]*$/.test(body.toString()) ? body.toString().trim().slice(0, 200) : ''}`.trim();
  if (!retryableCodes.has(code)) return { type: 'refused', why };
  const waitMs = waitMsOf(retryAfter, nowMs);
  return { type: 'later', why, ...(waitMs !== undefined && { waitMs }) };
}

async function answerOf(response: IncomingMessage): Promise<Answer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes <= answerBytesMax) chunks.push(chunk);
  }
  const { statusCode = 0, headers } = response;
  return {
    code: statusCode,
    retryAfter: headers['retry-after'],
    contentType: headers['content-type'] ?? '',
    body: Buffer.concat(chunks),
  };
}

/** Sends logs to an OpenTelemetry Collector, or to any other receiver of OTLP over HTTP. */
export class Collector {
  readonly #settings: ExportSettings;
  readonly #clock: Clock;
  readonly #backoff: Backoff;
  readonly #agent: Agent;

  constructor(settings: ExportSettings, clock: Clock, random: Random) {
    this.#settings = settings;
    this.#clock = clock;
    this.#backoff = new Backoff(backoffBounds, random);
    const options = { keepAlive: true, maxSockets: 1 };
    this.#agent = settings.url.startsWith('https:')
      ? new TlsAgent({ ...options, ...settings.tls })
      : new Agent(options);
  }

  close(): void {
    this.#agent.destroy();
  }

  /**
   * Resolves when the collector has accepted or refused the logs. Retries while the collector does not answer or asks
   * for a retry. Rejects when `signal` aborts. `onDelay` gets the reason for each retry.
   */
  async deliver(
    groups: readonly LogGroup[],
    signal: AbortSignal,
    onDelay: (why: string) => void,
  ): Promise<Exclude<Outcome, { type: 'later' }>> {
    const { encoding, isGzipped } = this.#settings;
    const plain = encodeLogs(groups, encoding, this.#clock.nowMs());
    const body = isGzipped ? await compressed(plain) : plain;
    for (;;) {
      const outcome = await this.#try(body, signal);
      if (outcome.type !== 'later') {
        this.#backoff.reset();
        return outcome;
      }
      onDelay(outcome.why);
      await sleep(Math.max(outcome.waitMs ?? 0, this.#backoff.nextMs()), this.#clock, signal);
    }
  }

  async #try(body: Uint8Array, signal: AbortSignal): Promise<Outcome> {
    try {
      return outcomeOf(await this.#post(body, signal), this.#clock.nowMs());
    } catch (error) {
      signal.throwIfAborted();
      return { type: 'later', why: messageOf(error) };
    }
  }

  #post(body: Uint8Array, signal: AbortSignal): Promise<Answer> {
    const { url, headers, encoding, isGzipped, timeoutMs } = this.#settings;
    const request = url.startsWith('https:') ? httpsRequest : httpRequest;
    const { controller, unlink } = linkedAbort([signal, timeoutSignal(timeoutMs)]);
    return new Promise((resolve, reject) => {
      const sent = request(url, {
        method: 'POST',
        agent: this.#agent,
        headers: {
          'user-agent': 'kuorum',
          ...headers,
          'content-type': mediaTypes[encoding],
          'content-length': body.length,
          ...(isGzipped && { 'content-encoding': 'gzip' }),
        },
        signal: controller.signal,
      });
      sent.on('response', (response) => void answerOf(response).then(resolve, reject));
      sent.on('error', reject).on('close', unlink);
      sent.end(body);
    });
  }
}
