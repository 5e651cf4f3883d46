import { existsSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Duplex } from 'node:stream';
import { join } from 'node:path';
import { maybeReadJson } from '../../base/files/read-json.ts';
import { isObject } from '../../base/json-object.ts';
import { messageOf } from '../../base/message-of.ts';
import { listenUnix } from '../../base/net/unix-socket.ts';
import type { DeletedPod } from '../../client/logs/deleted-pods.ts';
import { deletedPodsPath, logPath } from './pod-logs.ts';

export interface LogQuery {
  readonly timestamps: boolean;
  readonly tailLines?: number;
  readonly sinceTime?: string;
  readonly limitBytes?: number;
}

/**
 * Filters a log as a kubelet does. Each line of `text` begins with its timestamp. `queryOf` converts `sinceSeconds` to
 * `sinceTime`, counting back from the time of the recording.
 */
export function selectLines(text: string, { timestamps, tailLines, sinceTime, limitBytes }: LogQuery): string {
  const lines = text.split('\n').filter((line) => line !== '');
  const since = sinceTime === undefined ? NaN : Date.parse(sinceTime);
  const recent = Number.isNaN(since)
    ? lines
    : lines.filter((line) => !(Date.parse(line.slice(0, line.indexOf(' '))) < since));
  const tail = tailLines === undefined ? recent : recent.slice(Math.max(0, recent.length - tailLines));
  const shown = tail.map((line) => `${timestamps ? line : line.slice(line.indexOf(' ') + 1)}\n`).join('');
  return limitBytes === undefined ? shown : Buffer.from(shown).subarray(0, limitBytes).toString();
}

const numberIn = (query: URLSearchParams, name: string): number | undefined => {
  const value = query.get(name);
  return value === null || !/^\d+$/.test(value) ? undefined : Number(value);
};

function queryOf(query: URLSearchParams, recordedAt: string): LogQuery {
  const sinceSeconds = numberIn(query, 'sinceSeconds');
  const since =
    sinceSeconds === undefined
      ? query.get('sinceTime')
      : new Date(Date.parse(recordedAt) - sinceSeconds * 1000).toISOString();
  return {
    timestamps: query.get('timestamps') === 'true',
    sinceTime: since ?? undefined,
    tailLines: numberIn(query, 'tailLines'),
    limitBytes: numberIn(query, 'limitBytes'),
  };
}

const isName = (text: string): boolean => /^[a-z0-9][a-z0-9.-]*$/.test(text) && !text.includes('..');

/** Leaves out damaged entries. */
function deletedPodsIn(folder: string): DeletedPod[] {
  const { items } = (maybeReadJson(join(folder, deletedPodsPath)) ?? {}) as { items?: unknown };
  const isValid = (pod: unknown): pod is DeletedPod =>
    isObject(pod) && isObject(pod['metadata']) && Array.isArray(pod['containers']);
  return Array.isArray(items) ? items.filter(isValid) : [];
}

/** Handles requests for all kubelets of the recorded cluster. It serves only logs, also those of deleted pods. */
function answer(
  { folder, recordedAt }: RecordedNodesOptions,
  items: readonly DeletedPod[],
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'https://node');
  const [, what, ...given] = pathname.split('/');
  if (pathname === '/deletedPods') {
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ items }));
    return;
  }
  const deleted =
    what === 'deletedPods' ? items.find(({ metadata }) => metadata.uid === given[0])?.metadata : undefined;
  const names = deleted ? [deleted.namespace ?? '', deleted.name ?? '', ...given.slice(1)] : given;
  const [namespace = '', pod = '', container = ''] = names;
  if ((what !== 'containerLogs' && !deleted) || names.length !== 3 || !names.every(isName)) {
    response.writeHead(501).end('this is a recording, in which no containers run\n');
    return;
  }
  const file = join(folder, logPath(namespace, pod, container, searchParams.get('previous') === 'true'));
  if (!existsSync(file)) {
    // not 404, because the API server replaces the text of that response
    response.writeHead(400).end('the recording has no log of this container\n');
    return;
  }
  const lines = selectLines(readFileSync(file, 'utf8'), queryOf(searchParams, recordedAt));
  response.writeHead(200, { 'content-type': 'text/plain' }).end(lines);
}

export interface RecordedNodesOptions {
  readonly socketPath: string;
  /** the unpacked recording */
  readonly folder: string;
  readonly recordedAt: string;
  /** the key pair of the server that stands in for the kubelets; the API server does not verify it */
  readonly tls: { readonly cert: string; readonly key: string };
}

/**
 * Acts as the API server's egress proxy. All outgoing connections terminate here, so a replayed cluster never calls a
 * real webhook, extension server or node at an address from the recording.
 */
export async function serveRecordedNodes(options: RecordedNodesOptions): Promise<void> {
  const { socketPath, folder, tls } = options;
  const deleted = deletedPodsIn(folder);
  const kubelet = createTlsServer(tls, (request, response) => {
    try {
      answer(options, deleted, request, response);
    } catch (error) {
      response.writeHead(500).end(`${messageOf(error)}\n`);
    }
  });
  const proxy = createServer((_request, response) => response.writeHead(501).end());
  proxy.on('connect', (_request: IncomingMessage, socket: Duplex) => {
    socket.on('error', () => socket.destroy());
    socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
    kubelet.emit('connection', socket);
  });
  proxy.unref();
  await listenUnix(proxy, socketPath);
}
