import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';
import { systemClock } from '../../base/clock.ts';
import { refuseUnreadable } from '../../base/http/refuse-unreadable.ts';
import { mayUpgrade } from '../../base/http/upgrade-response.ts';
import { offeredWebSocketProtocols, webSocketOf } from '../../base/http/web-socket-server.ts';
import { endedCode, keyPrefix, linkPrefix, notAdmittedCode, protocolName, type Welcome } from '../model/messages.ts';
import { Admission, fileRefusal, originOf, socketRefusal } from './admission.ts';
import type { Handlers } from './exchange.ts';
import { readPageFiles, type PageFile } from './page-files.ts';
import { Tab } from './tab.ts';

const tabsMax = 50;
const flushMs = 1000;

const asksForWebSocket = (request: IncomingMessage): boolean =>
  mayUpgrade(request) && request.headers.upgrade?.toLowerCase() === 'websocket';

export interface DashboardOptions {
  /** 0: any free port */
  readonly port: number;
  /** the folder with the built page */
  readonly pageFolder: string;
  readonly handlers: Handlers;
  readonly welcome: () => Omit<Welcome, 'key'>;
  /** called when a browser asks for the page */
  readonly onLoad?: () => void;
}

/**
 * The content security policy. It allows scripts only from this server, so text from the cluster can never run as code,
 * even if the page has a bug.
 */
const policyFor = (port: number, nonce: string): string =>
  [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'self' 'nonce-${nonce}'`,
    "font-src 'self'",
    "img-src 'self' data:",
    `connect-src ws://127.0.0.1:${port}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; ');

const headersFor = (port: number, nonce: string): Record<string, string> => ({
  'content-security-policy': policyFor(port, nonce),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  // so that the browser keeps no files after the dashboard exits
  'cache-control': 'no-store',
});

/** Serves the page, and connects each browser tab's WebSocket to the handlers. It listens on 127.0.0.1 only. */
export class DashboardServer {
  readonly #server: Server;
  readonly #files: ReadonlyMap<string, PageFile>;
  readonly #options: DashboardOptions;
  readonly #admission = new Admission();
  readonly #tabs = new Set<WebSocket>();
  readonly #sockets = new Set<Socket>();
  #port = 0;

  private constructor(options: DashboardOptions) {
    this.#options = options;
    this.#files = readPageFiles(options.pageFolder);
    this.#server = createServer({ shouldUpgradeCallback: asksForWebSocket }, (request, response) => {
      void this.#answer(request, response);
    });
    this.#server.on('clientError', refuseUnreadable);
    this.#server.on('upgrade', (request, socket, head) => void this.#upgrade(request, socket, head));
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
  }

  /** Rejects with the system's error if the port is taken. */
  static async listen(options: DashboardOptions): Promise<DashboardServer> {
    const dashboard = new DashboardServer(options);
    await once(dashboard.#server.listen(options.port, '127.0.0.1'), 'listening');
    dashboard.#port = (dashboard.#server.address() as AddressInfo).port;
    // compress the files that the page loads first, before a browser asks for them
    const page = String(dashboard.#files.get('/')?.content ?? '');
    for (const [path, file] of dashboard.#files) if (page.includes(`"${path.slice(1)}"`)) void file.gzipped();
    return dashboard;
  }

  get port(): number {
    return this.#port;
  }

  /** Returns a single-use login URL. Its secret is in the fragment, which browsers leave out of HTTP requests. */
  newLink(): string {
    return `${originOf(this.#port)}/#${linkPrefix}${this.#admission.newLink()}`;
  }

  /** Stops the server. First tells all tabs that the dashboard is exiting, so that they discard their data. */
  async close(): Promise<void> {
    for (const tab of this.#tabs) tab.close(endedCode, 'the dashboard has ended');
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    setImmediate(() => {
      for (const socket of this.#sockets) socket.destroySoon();
    });
    // a frozen browser never reads its last messages
    const cancel = systemClock.after(flushMs, () => this.#sockets.forEach((socket) => socket.destroy()));
    await closed.finally(cancel);
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // a nonce for the styles that the terminal library adds
    const nonce = randomBytes(16).toString('base64');
    const headers = headersFor(this.#port, nonce);
    const refusal = fileRefusal(request.headers, this.#port);
    const file = this.#files.get((request.url ?? '/').replace(/[?#].*/, ''));
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    if (refusal !== undefined || !isRead || file === undefined) {
      const code = refusal === undefined ? (isRead ? 404 : 405) : 403;
      const text = refusal ?? (isRead ? 'no such file' : 'only GET');
      response.writeHead(code, { ...headers, 'content-type': 'text/plain; charset=utf-8' }).end(`${text}\n`);
      return;
    }
    if (file.hasNonce) this.#options.onLoad?.();
    const isGzipped = !file.hasNonce && /\bgzip\b/.test(request.headers['accept-encoding'] ?? '');
    const plain = file.hasNonce ? Buffer.from(String(file.content).replaceAll('NONCE', nonce)) : file.content;
    const body = isGzipped ? await file.gzipped() : plain;
    response.writeHead(200, {
      ...headers,
      'content-type': file.type,
      'content-length': body.length,
      ...(isGzipped && { 'content-encoding': 'gzip' }),
    });
    response.end(request.method === 'HEAD' ? undefined : body);
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    socket.on('error', () => socket.destroy());
    const offered = offeredWebSocketProtocols(request.headers);
    const refusal =
      this.#tabs.size >= tabsMax ? `${tabsMax} tabs are open already` : socketRefusal(request.headers, this.#port);
    if (refusal !== undefined || offered === undefined) {
      socket.end(`HTTP/1.1 403 Forbidden\r\ncontent-type: text/plain\r\nconnection: close\r\n\r\n${refusal ?? ''}\n`);
      return;
    }
    const key = this.#keyFor(offered);
    const tab = await webSocketOf(request, socket, head, protocolName).catch(() => undefined);
    if (tab === undefined) return;
    if (key === undefined) {
      tab.close(notAdmittedCode, 'this link was used before');
      return;
    }
    this.#tabs.add(tab);
    tab.once('close', () => this.#tabs.delete(tab));
    void new Tab(tab, this.#options.handlers, { key, ...this.#options.welcome() });
  }

  #keyFor(offered: readonly string[]): string | undefined {
    const secretAfter = (prefix: string): string | undefined =>
      offered.find((protocol) => protocol.startsWith(prefix))?.slice(prefix.length);
    const link = secretAfter(linkPrefix);
    if (link !== undefined) return this.#admission.useLink(link);
    const key = secretAfter(keyPrefix);
    return key !== undefined && this.#admission.hasKey(key) ? key : undefined;
  }
}
