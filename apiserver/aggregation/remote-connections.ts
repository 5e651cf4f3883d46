import type { Dispatcher } from 'undici';
import type { UpgradeRequest } from '../../base/http/upgrade-tunnel.ts';
import { clientPemNow, type ClientPem } from '../../base/crypto/client-pem.ts';
import type { Egress } from '../egress/egress.ts';
import type { User } from '../../api/meta/user.ts';
import { escapedHeaderName, headerBytes } from '../../base/http/header-bytes.ts';
import { HttpAgent } from '../egress/http-agent.ts';
import type { RemoteService } from './remote-services.ts';

interface CachedAgent {
  /** the service's connection settings plus our client certificate; the agent is replaced if they change */
  readonly identities: string;
  readonly agent: HttpAgent;
}

/** The maximum number of connections to one server. Each watch holds a connection. At the limit, new requests wait. */
const connectionsMax = 10_000;
const connectTimeoutMs = 5_000;

/** Returns the headers that identify the user. The aggregated server trusts them because of our client certificate. */
export function userHeaders({ name, uid, groups, extra = {} }: User): Record<string, string | string[]> {
  return {
    'x-remote-user': headerBytes(name),
    ...(uid && { 'x-remote-uid': headerBytes(uid) }),
    ...(groups.length > 0 && { 'x-remote-group': groups.map(headerBytes) }),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [
        `x-remote-extra-${escapedHeaderName(key)}`.toLowerCase(),
        values.map(headerBytes),
      ]),
    ),
  };
}

/** Connections to aggregated API servers. They authenticate with the front-proxy client certificate. */
export class RemoteConnections {
  readonly #identity: ClientPem;
  readonly #egress: Egress;
  readonly #agents = new Map<string, CachedAgent>();

  constructor(identity: ClientPem = {}, egress: Egress) {
    this.#identity = identity;
    this.#egress = egress;
  }

  /** returns the TLS options for connecting to the service */
  tlsFor(service: RemoteService): NonNullable<UpgradeRequest['tls']> {
    const { cert, key } = clientPemNow(this.#identity);
    return {
      // we connect to an endpoint's IP address, but its certificate is issued for the Service's DNS name
      servername: `${service.service}.${service.namespace}.svc`,
      ...(service.ca !== undefined && { ca: service.ca }),
      ...(service.insecure && { rejectUnauthorized: false }),
      ...(cert !== undefined && { cert, key }),
    };
  }

  #agentFor(service: RemoteService): HttpAgent {
    const known = this.#agents.get(service.name);
    const identities = `${service.identity}${clientPemNow(this.#identity).cert}`;
    if (known?.identities === identities) return known.agent;
    void known?.agent.close();
    const connect = { timeout: connectTimeoutMs, ...this.tlsFor(service) };
    const agent = new HttpAgent({ connections: connectionsMax, connect }, this.#egress, 'cluster');
    this.#agents.set(service.name, { identities, agent });
    return agent;
  }

  /** Sends a request. Rejects if the server is unreachable or its certificate is wrong. */
  ask(
    service: RemoteService,
    url: string,
    options: Pick<Dispatcher.RequestOptions, 'method' | 'body'> & {
      readonly headers: Record<string, string | string[]>;
      readonly signal?: AbortSignal;
      readonly timeoutMs: number;
    },
  ): Promise<Dispatcher.ResponseData> {
    const { method, body, headers, signal, timeoutMs } = options;
    const send = (): Promise<Dispatcher.ResponseData> =>
      this.#agentFor(service).request(url, {
        method,
        body,
        headers,
        headersTimeout: timeoutMs,
        bodyTimeout: 0, // watches can be silent for a long time
        ...(signal && { signal }),
      });
    // the server may close an idle connection just as a request is sent on it
    return send().catch((error: NodeJS.ErrnoException) => {
      if (method === 'GET' && ['UND_ERR_SOCKET', 'ECONNRESET', 'EPIPE'].includes(error.code ?? '')) return send();
      throw error;
    });
  }

  /** Closes the connections of all other APIServices, once their requests have ended. */
  retain(services: readonly RemoteService[]): void {
    for (const [name, { agent }] of this.#agents) {
      if (services.some((service) => service.name === name)) continue;
      void agent.close();
      this.#agents.delete(name);
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#agents.values()].map(({ agent }) => agent.destroy()));
  }
}
