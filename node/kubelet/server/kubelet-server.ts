import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { requestVerbs } from '../../../api/meta/request-verbs.ts';
import { headerBytesMax } from '../../../base/http/http-limits.ts';
import { parseFromStream } from '../../../base/http/parse-from-stream.ts';
import { mayUpgrade, upgradeResponse } from '../../../base/http/upgrade-response.ts';
import { refuseUnreadable } from '../../../base/http/refuse-unreadable.ts';
import { setTrustingContext } from '../../../base/crypto/trusted-certificates.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { defaultSettings } from '../configuration/fields.ts';
import { AccessReviews, subresourcesFor } from './access-review.ts';
import { Authentication } from './authentication.ts';
import { containerLogs } from './container-logs.ts';
import { deletedPods } from './deleted-pods.ts';
import { configz, healthz, metrics, stats, usageHistory } from './report-handlers.ts';
import { run } from './run-command.ts';
import { runningPods } from './running-pods.ts';
import { stream, streamOpeners } from './streaming.ts';
import { answerJson, answerText, type KubeletRequest, type KubeletServerOptions } from './kubelet-request.ts';
import { percentDecoded } from '../../../base/http/percent-decoded.ts';

interface Upgrade {
  readonly socket: Socket;
  readonly head: Buffer;
}

type Handler = (request: KubeletRequest) => void | Promise<void>;

const headersTimeoutMs = 10_000;
const connectionsMax = 1_000;
const renewalCheckMs = 10_000;

const podList = async ({ options, response }: KubeletRequest): Promise<void> =>
  answerJson(response, { kind: 'PodList', apiVersion: 'v1', metadata: {}, items: await options.pods() });

const logs = ({ response }: KubeletRequest): void => answerText(response, 405, 'logs endpoint is disabled.\n');

/** The handlers, keyed by the first segment of the URL path. */
const handlers: ReadonlyMap<string, Handler> = new Map(
  Object.entries({
    healthz,
    pods: podList,
    runningpods: runningPods,
    containerLogs,
    deletedPods,
    run,
    logs,
    stats,
    metrics,
    configz,
    usageHistory,
  }),
);

/** Serves the kubelet API: logs, commands, pods, health and metrics. It authorizes each client. */
export class KubeletServer {
  readonly #options: KubeletServerOptions;
  readonly #authentication: Authentication;
  readonly #reviews: AccessReviews;
  readonly #server: Server;
  /** the connections of exec, attach and port-forward, which `closeAllConnections` leaves open */
  readonly #upgraded = new Set<Socket>();
  #port = 0;
  #stopRenewalChecks = (): void => {};

  constructor(options: KubeletServerOptions) {
    this.#options = options;
    const settings = options.settings ?? defaultSettings;
    this.#authentication = new Authentication({ ...options, settings });
    this.#reviews = new AccessReviews({ ...options, settings });
    const { cert, key, clientCa } = options;
    this.#server = createServer(
      {
        cert,
        key,
        ...(clientCa !== undefined && { ca: clientCa }),
        requestCert: clientCa !== undefined,
        rejectUnauthorized: false,
        headersTimeout: headersTimeoutMs,
        maxHeaderSize: headerBytesMax,
        shouldUpgradeCallback: mayUpgrade,
        keepAlive: true, // or else the quiet streams of a vanished client would stay open forever
        keepAliveInitialDelay: 180_000,
      },
      (request, response) => void this.#answer(request, response),
    );
    setTrustingContext(this.#server, { cert, key, ...(clientCa !== undefined && { ca: clientCa }) });
    this.#server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
      this.#upgraded.add(socket.once('close', () => this.#upgraded.delete(socket)));
      const response = upgradeResponse(request, socket);
      if (response !== undefined) void this.#answer(request, response, { socket, head });
    });
    this.#server.on('secureConnection', parseFromStream);
    this.#server.on('clientError', refuseUnreadable);
    this.#server.maxConnections = connectionsMax;
  }

  get port(): number {
    return this.#port;
  }

  async listen(): Promise<void> {
    const { address = '127.0.0.1', port } = this.#options;
    await once(this.#server.listen(port, address), 'listening');
    this.#port = (this.#server.address() as AddressInfo).port;
    this.followCertificate();
  }

  /**
   * Starts checking periodically for a renewed certificate.
   * Callers that only use `accept`, and never listen, must call this themselves.
   */
  followCertificate(): void {
    this.#stopRenewalChecks = this.#options.clock.every(renewalCheckMs, () => this.#renew());
  }

  /** Serves a connection that another listener has accepted. The socket's local port selects the node that answers. */
  accept(socket: Socket): void {
    this.#server.emit('connection', socket);
  }

  #renew(): void {
    const { renewed, clientCa } = this.#options;
    const pair = renewed?.();
    if (pair === undefined) return;
    const { cert, key } = pair;
    setTrustingContext(this.#server, { cert, key, ...(clientCa !== undefined && { ca: clientCa }) });
  }

  async close(): Promise<void> {
    this.#stopRenewalChecks();
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#server.closeAllConnections();
    for (const socket of this.#upgraded) socket.destroy();
    await closed;
  }

  async #answer(request: IncomingMessage, response: ServerResponse, upgrade?: Upgrade): Promise<void> {
    const { log } = this.#options;
    response.on('error', () => {}); // the client has disconnected
    try {
      const url = new URL(request.url ?? '/', 'https://kubelet');
      const node = this.#options.nodeAt(request.socket.localPort ?? 0);
      if (node === undefined) {
        request.socket.destroy();
        return;
      }
      const path = percentDecoded(url.pathname);
      if (!(await this.#admits(request, response, node.nodeName, path))) return;
      const parts = path.split('/').filter(Boolean);
      const asked = { options: { ...this.#options, ...node }, request, response, parts, query: url.searchParams };
      const handler = handlers.get(parts[0] ?? '');
      const open = streamOpeners.get(parts[0] ?? '');
      if (open && upgrade !== undefined) await stream(open, asked, upgrade.socket, upgrade.head);
      else if (open) answerText(response, 400, 'Upgrade request required');
      else if (handler === undefined) answerText(response, 404, '404 page not found\n');
      else await handler(asked);
    } catch (error) {
      log.warn({ error: messageOf(error), path: request.url }, 'a request to the kubelet failed');
      answerText(response, 500, messageOf(error));
    }
  }

  async #admits(request: IncomingMessage, response: ServerResponse, nodeName: string, path: string): Promise<boolean> {
    const caller = await this.#authentication.callerOf(request).catch((error: unknown) => {
      this.#options.log.warn({ error: messageOf(error) }, 'could not authenticate a request');
      return undefined;
    });
    if (caller === undefined) {
      answerText(response, 401, 'Unauthorized');
      return false;
    }
    const method = request.method ?? 'GET';
    if (await this.#reviews.allows(caller, nodeName, method, path)) return true;
    const subresources = subresourcesFor(path).join(' ');
    const verb = requestVerbs[method] ?? '';
    const what = `user=${caller.name}, verb=${verb}, resource=nodes, subresource(s)=[${subresources}]`;
    answerText(response, 403, `Forbidden (${what})`);
    return false;
  }
}
