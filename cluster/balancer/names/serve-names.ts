import { STATUS_CODES, type IncomingMessage, type ServerResponse } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { capitalized } from '../../../base/text/capitalized.ts';
import { asConnecting } from '../../../base/net/as-connecting.ts';
import { hasBody } from '../../../base/http/upgrade-response.ts';
import { abort, joinSockets } from '../../../base/net/join-sockets.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import { timeoutSignal } from '../../../base/time/timeout.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { HostPort } from '../../../node/ports/plan-host-ports.ts';
import { unavailableReasonOf } from '../services/unavailable-reason.ts';
import { isHttps } from '../services/web-port.ts';
import type { ClusterNode } from '../sockets/cluster-routes.ts';
import type { DialService } from '../sockets/dial-service.ts';
import { isLocalOrigin, isPlainLocalhost, localName, nameRoute } from './name-route.ts';
import type { NamedObjects, ServiceRoute } from './name-route.ts';
import { knownUrls, pageBody, type Page } from './names-page.ts';
import { forwardedHeaders, passRequest } from './pass-request.ts';
import { RecentObjects } from './recent-objects.ts';

const apiTimeoutMs = 10_000;
/** The maximum number of attempts to reach a Service. If a pod has just terminated, a retry can reach another pod. */
const attemptsMax = 3;

export interface NamesOptions {
  readonly client: KubeClient;
  /** the port that this server listens on, for the links on its pages */
  readonly port: number;
  readonly dial: DialService;
  readonly nodes: () => readonly ClusterNode[];
  readonly log: Log;
}

/** Thrown to respond with the balancer's own page instead of a Service's response. */
class PageError extends Error {
  readonly page: Page;
  constructor(page: Page) {
    super(page.title);
    this.page = page;
  }
}

function throwLookupPage(error: unknown): never {
  throw new PageError({ status: 502, title: 'Cannot read the Services of this cluster', text: messageOf(error) });
}

/** Proxies HTTP requests to Services and Ingresses by host name, such as web.shop.localhost. */
export class NamedServices {
  readonly #options: NamesOptions;
  readonly #objects: RecentObjects;

  constructor(options: NamesOptions) {
    this.#options = options;
    this.#objects = new RecentObjects(options.client, options.log);
  }

  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const route = await this.#routeOf(request);
      // retry only GET and HEAD requests without a body, because a body cannot be sent twice
      const attempts = hasBody(request) || !['GET', 'HEAD'].includes(request.method ?? '') ? 1 : attemptsMax;
      await this.#pass(route, request, response, attempts);
    } catch (error) {
      this.#answer(request, response, error);
    }
  }

  /** Proxies WebSockets and other protocols that upgrade from HTTP. */
  async upgrade(request: IncomingMessage, client: Socket, head: Buffer): Promise<void> {
    try {
      const route = await this.#routeOf(request);
      const upstream = await this.#connect(route);
      if (client.destroyed) {
        abort(upstream);
        return;
      }
      const { method, url, rawHeaders } = request;
      const own = rawHeaders.flatMap((name, i) => {
        if (i % 2 === 1) return [];
        const value = /^host$/i.test(name) ? (route.host ?? rawHeaders[i + 1]) : rawHeaders[i + 1];
        return /^x-forwarded-(for|host|proto)$/i.test(name) ? [] : [`${name}: ${value}`];
      });
      const more = Object.entries(forwardedHeaders(request)).map(([name, value]) => `${name}: ${value}`);
      upstream.write(`${[`${method} ${url} HTTP/1.1`, ...own, ...more].join('\r\n')}\r\n\r\n`, 'latin1');
      if (head.length > 0) client.unshift(head);
      joinSockets(client, upstream);
    } catch (error) {
      const page = this.#pageOf(error);
      const { body } = pageBody(page);
      const length = Buffer.byteLength(body);
      client.end(
        `HTTP/1.1 ${page.status} -\r\ncontent-type: text/plain\r\ncontent-length: ${length}\r\nconnection: close\r\n\r\n${body}`,
      );
    }
  }

  stop(): Promise<void> {
    return this.#objects.stop();
  }

  async #routeOf({ headers: { host, origin }, url = '/' }: IncomingMessage): Promise<ServiceRoute> {
    const { port } = this.#options;
    const signal = timeoutSignal(apiTimeoutMs);
    const path = url.replace(/[?#].*$/s, '');
    let objects: NamedObjects = await this.#objects.get(signal).catch(throwLookupPage);
    if (!isLocalOrigin(origin, objects.ingresses, port)) {
      const text = 'Only web pages from localhost, a .localhost name or an Ingress on this port may call Services here';
      throw new PageError({ status: 403, title: 'The request comes from a page of another site', text });
    }
    let route = nameRoute(host, path, objects);
    if (route.kind === 'unknown' || route.kind === 'refused') {
      objects = await this.#objects.latest(signal).catch(throwLookupPage);
      route = nameRoute(host, path, objects);
    }
    if (route.kind === 'service') return route;
    if (route.kind === 'refused') {
      const text = `This port serves names under .localhost and the hosts of Ingresses. Open http://localhost:${port}/ for a list`;
      throw new PageError({ status: 403, title: 'Not a name of this cluster', text });
    }
    const name = localName(host);
    const links = name === undefined ? [] : knownUrls(objects, port);
    if (route.kind === 'nowhere')
      throw new PageError({ status: 404, title: 'Nothing is here', text: route.why, links });
    const text = 'A Service is reachable at NAME.NAMESPACE.localhost. These addresses exist:';
    if (!isPlainLocalhost(host))
      throw new PageError({ status: 404, title: `No Service or Ingress is named ${name}`, text, links });
    if (path === '/') throw new PageError({ status: 200, title: 'Services of this cluster', text, links });
    throw new PageError({ status: 404, title: `No Ingress without a host has the path ${path}`, text, links });
  }

  async #pass(
    route: ServiceRoute,
    request: IncomingMessage,
    response: ServerResponse,
    attempts: number,
  ): Promise<void> {
    const connection = await this.#connect(route);
    try {
      await passRequest(request, response, connection, route.host);
    } catch (error) {
      connection.destroy();
      if (attempts === 1 || response.headersSent || response.destroyed) throw error;
      await this.#pass(route, request, response, attempts - 1);
    }
  }

  async #connect({ service, port, serverName }: ServiceRoute): Promise<Socket> {
    let failure: unknown;
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      try {
        const target = await this.#targetOf(service, port.name, port.port, attempt);
        const socket = asConnecting(await this.#options.dial(target));
        return isHttps(port) ? connectTls({ socket, servername: serverName, rejectUnauthorized: false }) : socket;
      } catch (error) {
        if (error instanceof PageError) throw error;
        failure = error;
      }
    }
    throw await this.#unavailablePage(service, messageOf(failure));
  }

  /** Returns the target of a connection. A headless Service has no address, so this chooses one of its pods. */
  async #targetOf(service: Service, name = '', port: number, attempt: number): Promise<HostPort['to']> {
    const host = service.spec?.clusterIP ?? '';
    if (isIP(host) !== 0) return { host, port };
    const slices = await this.#slicesOf(service);
    const targets = slices.flatMap(({ endpoints = [], ports = [] }) => {
      const own = ports?.find((each) => (each.name ?? '') === name)?.port;
      const ready = (endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false);
      return own === undefined ? [] : ready.map(({ addresses }) => ({ host: addresses[0] ?? '', port: own }));
    });
    const target = targets[attempt % targets.length];
    if (target === undefined) throw await this.#unavailablePage(service, 'it has no endpoints');
    return target;
  }

  #slicesOf({ metadata }: Service) {
    return this.#objects.slicesOf(metadata?.name ?? '', metadata?.namespace ?? '');
  }

  async #unavailablePage(service: Service, otherwise: string): Promise<PageError> {
    const silence = unavailableReasonOf(service, await this.#slicesOf(service).catch(() => []), this.#options.nodes());
    const text = `${silence?.text ?? otherwise}.`;
    return new PageError({
      status: 503,
      title: 'The Service does not answer',
      text: capitalized(text),
    });
  }

  #pageOf(error: unknown): Page {
    if (error instanceof PageError) return error.page;
    const isInvalid = /^(HPE_|ERR_INVALID_CHAR)/.test((error as NodeJS.ErrnoException).code ?? '');
    const title = isInvalid ? "The Service's response is not valid HTTP/1.1" : 'The Service ended the connection';
    return { status: 502, title, text: messageOf(error) };
  }

  #answer(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    if (response.headersSent || response.destroyed) {
      response.destroy();
      return;
    }
    const page = this.#pageOf(error);
    const { type, body } = pageBody(page, request.headers.accept);
    // replace the reason phrase, which may be left from a response that could not be forwarded
    response.writeHead(page.status, STATUS_CODES[page.status], {
      'content-type': type,
      'content-length': Buffer.byteLength(body),
      'content-security-policy': "default-src 'none'; style-src 'unsafe-inline'",
      'x-content-type-options': 'nosniff',
      'cache-control': 'no-store',
      connection: 'close', // because we do not read the rest of the request body
    });
    response.end(request.method === 'HEAD' ? undefined : body);
  }
}
