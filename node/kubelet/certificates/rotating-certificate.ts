import { X509Certificate } from 'node:crypto';
import { machineTimeMs, sleep, sleepOrAdvance, type Clock } from '../../../base/clock.ts';
import { coversNames } from '../../../base/crypto/covers-names.ts';
import type { Log } from '../../../base/log.ts';
import { backoffMs } from '../../../base/time/backoff-ms.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { KubeClient } from '../../../client/types.ts';
import { lifetimeOf, renewalMs, type CertificateStore } from './certificate-store.ts';
import { requestCertificate, type CertificateNeed, type CertificatePair } from './request-certificate.ts';

export interface RotatingCertificateOptions {
  readonly store: CertificateStore;
  readonly need: CertificateNeed;
  /** a certificate that the user has configured; it is used if the store has no valid one */
  readonly initial?: CertificatePair;
  /** creates a client with the bootstrap credentials, to replace a certificate that has expired */
  readonly bootstrapClient?: () => KubeClient;
  readonly clock: Clock;
  readonly log: Log;
  /** a random number from 0 to 1: the jitter that keeps nodes from renewing at the same time */
  readonly chance: number;
}

const retryMsFirst = 2000;
const retryMsMax = 5 * 60_000;

/** Renews a certificate before it expires. */
export class RotatingCertificate {
  readonly #options: RotatingCertificateOptions;
  readonly #abort = new AbortController();
  #pair: CertificatePair | undefined;
  /** when this process received the certificate from the signer; 0 if it came from the store or from `initial` */
  #gotMs = 0;
  #loop: Promise<void> = Promise.resolve();

  private constructor(options: RotatingCertificateOptions, pair: CertificatePair | undefined) {
    this.#options = options;
    this.#pair = pair;
  }

  /** Starts with the stored certificate, or else with `initial`. Skips one that has expired or lacks a needed name. */
  static async open(options: RotatingCertificateOptions): Promise<RotatingCertificate> {
    const known = [await options.store.read(), options.initial];
    const valid = known.find(
      (pair) =>
        pair &&
        lifetimeOf(pair).untilMs > machineTimeMs(options.clock) &&
        coversNames(new X509Certificate(pair.cert), options.need.names),
    );
    return new RotatingCertificate(options, valid);
  }

  /** The current certificate and key, or undefined. The same object is returned until the next renewal. */
  get pair(): CertificatePair | undefined {
    return this.#pair;
  }

  /** Requests a new certificate, and retries until it gets one. */
  async ask(client: KubeClient): Promise<void> {
    const { store, need, clock, log } = this.#options;
    const { signal } = this.#abort;
    for (let tries = 1; ; tries++) {
      try {
        const pair = await this.#request(client);
        await store.write(pair, machineTimeMs(clock));
        this.#pair = pair;
        this.#gotMs = machineTimeMs(clock);
        log.info({ use: need.use }, 'got a certificate');
        return;
      } catch (error) {
        signal.throwIfAborted();
        log.warn({ use: need.use, error: messageOf(error) }, 'could not get a certificate; trying again');
        await sleep(backoffMs(tries, retryMsFirst, retryMsMax), clock, signal);
      }
    }
  }

  async #request(client: KubeClient): Promise<CertificatePair> {
    const { need, clock, bootstrapClient } = this.#options;
    const hasExpired = this.#pair !== undefined && lifetimeOf(this.#pair).untilMs <= machineTimeMs(clock);
    const fallback = hasExpired ? bootstrapClient?.() : undefined;
    try {
      return await requestCertificate(need, { client: fallback ?? client, clock, signal: this.#abort.signal });
    } finally {
      await fallback?.close();
    }
  }

  /** Renews the certificate in the background until `stop`. */
  rotate(client: KubeClient): void {
    this.#loop = this.#rotate(client).catch((error: unknown) => {
      if (!this.#abort.signal.aborted) throw error;
    });
  }

  async #rotate(client: KubeClient): Promise<void> {
    const { clock, chance } = this.#options;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      const dueMs = this.#pair === undefined ? 0 : this.#dueMs(this.#pair, chance);
      const waitMs = dueMs - machineTimeMs(clock);
      if (waitMs > 0) await sleepOrAdvance(waitMs, clock, signal);
      else await this.ask(client);
    }
  }

  /**
   * Returns when to renew. The lifetime counts from when we received the certificate, because signers backdate
   * certificates by minutes, and a short-lived one would otherwise be due at once.
   */
  #dueMs(pair: CertificatePair, chance: number): number {
    const { fromMs, untilMs } = lifetimeOf(pair);
    return renewalMs({ fromMs: Math.max(fromMs, this.#gotMs), untilMs }, chance);
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('the kubelet was stopped'));
    await this.#loop;
  }
}
