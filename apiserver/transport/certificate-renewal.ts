import type { Server } from 'node:tls';
import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { setTrustingContext, trustingContext } from '../../base/crypto/trusted-certificates.ts';
import { namesOf, secureContext, type NamedCertificate, type ServingTls } from './serving-tls.ts';

const reloadPeriodMs = 10_000;

type TlsServer = Pick<Server, 'addContext' | 'setSecureContext'>;

/** Reloads the TLS server's certificates, including the SNI certificates, when their files change. */
export class CertificateRenewal {
  readonly #server: TlsServer;
  readonly #tls: ServingTls;
  #authorities: readonly string[];
  readonly #log: Log;
  readonly #cancel: () => void;

  constructor(server: TlsServer, tls: ServingTls, authorities: readonly string[], log: Log) {
    this.#server = server;
    this.#tls = tls;
    this.#authorities = authorities;
    this.#log = log;
    setTrustingContext(server, secureContext(tls, tls, authorities));
    this.#setSniContexts(tls.sni ?? []);
    this.#cancel = tls.renewed === undefined ? () => {} : systemClock.every(reloadPeriodMs, () => this.#reload());
  }

  stop(): void {
    this.#cancel();
  }

  /** Reads the files again. Keeps the old certificate if the new one is unusable. */
  #reload(): void {
    try {
      const renewed = this.#tls.renewed?.();
      if (renewed === undefined) return;
      const { clientCa, requestHeaderCa, sni = [] } = renewed;
      if (clientCa !== undefined || requestHeaderCa !== undefined) {
        this.#authorities = [clientCa, requestHeaderCa].filter((pem) => pem !== undefined);
      }
      setTrustingContext(this.#server, secureContext(renewed, this.#tls, this.#authorities));
      this.#setSniContexts(sni);
      this.#log.info({}, 'loaded renewed certificates');
    } catch (error) {
      this.#log.error({ err: error }, 'the new certificates are invalid; keeping the previous ones');
    }
  }

  /** As in kube-apiserver, exact names win over wildcards, then configured names win, then earlier certificates. */
  #setSniContexts(certificates: readonly NamedCertificate[]): void {
    const choices = certificates.flatMap((certificate) => {
      const context = trustingContext(secureContext(certificate, this.#tls, this.#authorities));
      const { cert, names } = certificate;
      return (names ?? namesOf(cert)).map((name) => ({
        name,
        context,
        rank: (name.includes('*') ? 2 : 0) + (names ? 0 : 1),
      }));
    });
    choices.sort((a, b) => a.rank - b.rank);
    // Node.js has no method that removes a name, so empty its private list
    Object.assign(this.#server, { _contexts: [] });
    // Node.js serves the matching context that was added last
    for (const { name, context } of choices.toReversed()) this.#server.addContext(name, context);
  }
}
