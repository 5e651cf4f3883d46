import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { isTrue } from '../../../apiserver/request/request-info.ts';
import { systemClock } from '../../../base/clock.ts';
import { dialUpgrade, joinStreams, upgradeHead, upgradeHeaders } from '../../../base/http/upgrade-tunnel.ts';
import { statusOf, type CommandStreams } from '../../../node/runtime/streaming/remote-command.ts';
import { StreamingServer, type StreamName } from '../../../node/runtime/streaming/streaming-server.ts';

import type { ExecAnswer } from '../answers.ts';

export type AnswerExec = (pod: string, command: string) => ExecAnswer | undefined;

const timeoutMs = 60_000;
const refusalCodes = [401, 403, 404];

/**
 * Serves the HTTP Upgrade requests (exec, attach, port-forward) of the operator under test.
 * Simulated pods run no commands, so exec gets a canned answer here, or succeeds without output. The API server
 * sees each request first, so exec fails if the operator lacks the permission, or if the pod does not exist.
 */
export class Tunnels {
  readonly #server: string;
  readonly #ca: string;
  readonly #answerExec: AnswerExec;
  #commands: Promise<StreamingServer> | undefined;

  constructor(server: string, ca: string, answerExec: AnswerExec) {
    this.#answerExec = answerExec;
    this.#server = server;
    this.#ca = ca;
  }

  /** If the API server refuses the request, resolves with its HTTP status code. */
  async serve(
    { url: path, method = 'GET', rawHeaders, headers, headersDistinct }: IncomingMessage,
    socket: Duplex,
    head: Buffer,
  ): Promise<number | undefined> {
    const asked = new URL(`${this.#server}${path}`);
    const pod = /\/pods\/([^/]+)\/exec$/.exec(asked.pathname)?.[1];
    const impersonation = Object.entries(headersDistinct).filter(([name]) => name.startsWith('impersonate-'));
    const own = {
      ...upgradeHeaders(rawHeaders),
      ...Object.fromEntries(impersonation),
      authorization: headers.authorization ?? '',
    };
    const dial = (url: URL) => dialUpgrade({ url, method, headers: own, tls: { ca: this.#ca }, timeoutMs });
    let other = await dial(asked);
    const isRefused = other.kind === 'answered' && refusalCodes.includes(other.code);
    if (pod !== undefined && !isRefused) {
      (other.kind === 'answered' ? other.body : other.socket).destroy();
      other = await dial(await this.#cannedCommand(pod, asked.searchParams));
    }
    if (other.kind === 'answered') {
      socket.write(`HTTP/1.1 ${other.code} Refused\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n`);
      other.body.pipe(socket);
      return other.code;
    }
    socket.write(Buffer.concat([upgradeHead(other.answer), other.head]));
    other.socket.write(head);
    await joinStreams(socket, other.socket);
    return undefined;
  }

  async close(): Promise<void> {
    await (await this.#commands)?.close();
  }

  async #cannedCommand(pod: string, query: URLSearchParams): Promise<URL> {
    const has = (name: string): boolean => isTrue(query.get(name));
    const streams = ['stdin', 'stdout', ...(has('tty') ? [] : ['stderr'])].filter(has);
    const wanted = ['error', ...streams, ...(has('tty') ? ['resize'] : [])] as StreamName[];
    this.#commands ??= StreamingServer.start(systemClock);
    const { stdout = '', stderr = '', exitCode = 0 } = this.#answerExec(pod, query.getAll('command').join(' ')) ?? {};
    const run = async (client: CommandStreams): Promise<object> => {
      if (stdout !== '') client.stdout?.write(stdout);
      if (stderr !== '') (has('tty') ? client.stdout : client.stderr)?.write(stderr);
      return statusOf(exitCode);
    };
    return new URL((await this.#commands).open({ kind: 'exec', wanted, run }));
  }
}
