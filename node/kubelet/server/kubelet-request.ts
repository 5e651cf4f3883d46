import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { CriClient } from '../../cri/client.ts';
import type { KubeletSettings } from '../configuration/fields.ts';
import type { KubeletReports } from '../kubelet-reports.ts';
import type { DeletedLogs } from '../deleted-logs/deleted-logs.ts';
import type { UsageHistory } from '../history/usage-history.ts';
import type { LogFile } from './log-file.ts';

export interface KubeletServerSettings {
  /** the address to listen on; default 127.0.0.1 */
  readonly address?: string;
  /** 0 picks a free port. The node's status shows the chosen port */
  readonly port: number;
  /** PEM strings */
  readonly cert: string;
  readonly key: string;
  /** the CA for client certificates; absent if only tokens identify clients */
  readonly clientCa?: string;
  /** returns a renewed certificate, or undefined if nothing has changed. The server calls it regularly */
  readonly renewed?: () => { readonly cert: string; readonly key: string } | undefined;
}

/** A node whose kubelet API this server serves. */
export interface ServedNode {
  readonly nodeName: string;
  readonly cri: Pick<CriClient, 'call'>;
  readonly podNamed: (namespace: string, name: string) => Pod | undefined | Promise<Pod | undefined>;
  readonly pods: () => readonly Pod[] | Promise<readonly Pod[]>;
  /** Opens a container's log. If absent, the server opens the `logPath` of the container's CRI status. */
  readonly openLog?: (containerId: string) => Promise<LogFile>;
  /** the logs of deleted pods; absent if the node keeps none */
  readonly deletedLogs?: Pick<DeletedLogs, 'list' | 'pathsOf'>;
  /** the past usage of the node's containers; absent if they are simulated */
  readonly history?: Pick<UsageHistory, 'report'>;
  /** the content of /stats, /metrics and /configz; absent if the node has none */
  readonly reports?: KubeletReports;
}

export interface KubeletServerOptions extends KubeletServerSettings {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Log;
  /** Returns the node served on this port, or undefined to have the connection closed. Called for each request. */
  readonly nodeAt: (port: number) => ServedNode | undefined;
  /** by default Kubernetes' settings */
  readonly settings?: KubeletSettings;
}

/** A request of an authorized client. */
export interface KubeletRequest {
  readonly options: KubeletServerOptions & ServedNode;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** the decoded parts of the path */
  readonly parts: readonly string[];
  readonly query: URLSearchParams;
}

export function answerText(response: ServerResponse, code: number, text: string): void {
  if (response.headersSent) {
    response.destroy(); // break the connection, because a normal end of a partial response would look like success
    return;
  }
  response.writeHead(code, { 'content-type': 'text/plain; charset=utf-8' }).end(text);
}

export function answerJson(response: ServerResponse, value: unknown): void {
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(value));
}

/** Returns a signal that aborts when the response ends or its client disconnects. */
export function closeSignalOf(response: ServerResponse): AbortSignal {
  const abort = new AbortController();
  response.once('close', () => abort.abort());
  if (response.destroyed) abort.abort(); // the client has already disconnected, so no event will follow
  return abort.signal;
}

/** Resolves when the response has room for more, or when `closed` aborts. */
export async function writePart(response: ServerResponse, text: Buffer, closed: AbortSignal): Promise<void> {
  if (!response.write(text)) await once(response, 'drain', { signal: closed }).catch(() => {});
}
