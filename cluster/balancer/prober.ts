import { Agent, request } from 'node:https';
import { createSecureContext } from 'node:tls';
import { systemClock } from '../../base/clock.ts';
import type { Backend } from './backend.ts';
import { isAtRest } from './is-at-rest.ts';

/** The time between pings while a client waits for a response, or while an API server is unhealthy. */
const periodMs = 400;
const roundsPerReadiness = 5;
const restingPeriodMs = 2_000;
/** While idle, check readiness only once in this many rounds, because each request wakes the API server. */
const restingRoundsPerReadiness = 5;
const readyTimeoutMs = 1000;
/**
 * The timeout of a ping, which is a GET of /version. That path does not need the store, so an API server that does not
 * answer in time is busy, paused or dead.
 */
const pingTimeoutMs = 350;
/** A probe that times out counts as failed, but its request stays open. The request is aborted at this age. */
const lateMsMax = 10_000;
/**
 * The probe timeout for an API server on another machine, where connecting takes four round trips. The long timeout
 * does not delay failover, because the process that links the machines notices an unresponsive one sooner.
 */
const remoteTimeoutMs = 3000;

export interface ProberOptions {
  readonly host: string;
  /** the CA certificate (PEM) that must have signed the API servers' certificates */
  readonly ca: string;
  /** called after each ping */
  onPinged(backend: Backend): void;
}

/** Regularly checks that API servers answer and are ready, and counts each backend's missed pings and failures. */
export class Prober {
  readonly #options: ProberOptions;
  readonly #backends: readonly Backend[];
  /** keeps connections alive, because a TLS handshake for each probe would cost idle servers too much CPU */
  readonly #agent: Agent;
  readonly #inFlight = new Set<string>();
  /** the requests that the servers have not answered, including those that have timed out */
  readonly #unanswered = new Set<string>();
  readonly #cancel: () => void;
  #cancelRounds: (() => void) | undefined;
  #rounds = 0;
  #restingRounds = 0;

  constructor(backends: readonly Backend[], options: ProberOptions) {
    this.#backends = backends;
    this.#options = options;
    this.#agent = new Agent({ keepAlive: true, secureContext: createSecureContext({ ca: options.ca }) });
    this.#cancel = systemClock.every(restingPeriodMs, () => this.#checkWhileIdle());
    this.hurry();
  }

  /** Switches to frequent pings. Called when a client waits for a response. */
  hurry(): void {
    this.#cancelRounds ??= systemClock.every(periodMs, () => this.#probeAll());
  }

  stop(): void {
    this.#cancel();
    this.#cancelRounds?.();
    this.#agent.destroy();
  }

  #checkWhileIdle(): void {
    if (this.#cancelRounds !== undefined) return;
    if (!this.#backends.every(isAtRest)) this.hurry();
    else if (this.#restingRounds++ % restingRoundsPerReadiness === 0) {
      for (const backend of this.#backends) this.#probeReadiness(backend);
    }
  }

  #probeReadiness(backend: Backend): void {
    this.#probe(backend, '/readyz', readyTimeoutMs, (status) => {
      backend.failures = status === 200 ? 0 : backend.failures + 1;
    });
  }

  #probeAll(): void {
    const probesAll = this.#rounds++ % roundsPerReadiness === 0;
    const busy = this.#backends.filter((backend) => !isAtRest(backend));
    if (busy.length === 0) {
      this.#cancelRounds?.();
      this.#cancelRounds = undefined;
    }
    for (const backend of this.#backends) if (probesAll || backend.failures > 0) this.#probeReadiness(backend);
    for (const backend of busy) {
      this.#probe(backend, '/version', pingTimeoutMs, (status) => {
        backend.silences = status === undefined ? backend.silences + 1 : 0;
        if (status === undefined) backend.failures++;
        this.#options.onPinged(backend);
      });
    }
  }

  /** Sends a request, unless the same one is in flight. `settle` gets the status; undefined on an error or timeout. */
  #probe(backend: Backend, path: string, timeoutMs: number, settle: (status: number | undefined) => void): void {
    const probeKey = `${backend.port}${path}`;
    if (backend.isRemote === true && backend.isPaused()) return settle(undefined);
    if (this.#inFlight.has(probeKey)) return;
    this.#inFlight.add(probeKey);
    let isOver = false;
    const done = (status: number | undefined): void => {
      if (isOver) return;
      isOver = true;
      this.#inFlight.delete(probeKey);
      cancelTimeout();
      settle(status);
    };
    const cancelTimeout = systemClock.after(backend.isRemote === true ? remoteTimeoutMs : timeoutMs, () =>
      done(undefined),
    );
    // If an earlier request is still unanswered, send no new one and let this probe time out. A server accepts one
    // connection per turn of its event loop, so a new connection for each probe would crowd out its clients.
    if (this.#unanswered.has(probeKey)) return;
    this.#unanswered.add(probeKey);
    const { host } = this.#options;
    const probe = request({ host, port: backend.port, path, agent: this.#agent }, (answer) => {
      answer.resume();
      done(answer.statusCode);
    });
    const cancelLate = systemClock.after(lateMsMax, () => probe.destroy(new Error('no answer in time')));
    probe.on('error', () => done(undefined));
    probe.on('close', () => {
      cancelLate();
      this.#unanswered.delete(probeKey);
    });
    probe.end();
  }
}
