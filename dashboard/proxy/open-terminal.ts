import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { WebSocket } from 'ws';
import { expectServerName } from '../../base/net/server-name.ts';
import { clientPemNow } from '../../base/crypto/client-pem.ts';
import { systemClock } from '../../base/clock.ts';
import { channel } from '../../base/http/channel-socket.ts';
import { objectIn } from '../../base/json-object.ts';
import { asConnecting } from '../../base/net/as-connecting.ts';
import { withoutBrackets } from '../../base/net/host-port.ts';
import { proxyTunnel } from '../../client/http/proxy-tunnel.ts';
import { identityHeaders } from '../../client/identity-headers.ts';
import type { ClientConfig } from '../../client/types.ts';
import type { TerminalRequest } from '../model/terminal.ts';
import type { ApiAccess } from './api-access.ts';
import type { Handler } from './exchange.ts';

const protocols = ['v5.channel.k8s.io', 'v4.channel.k8s.io'];
const handshakeMs = 20_000;
/** Prefers bash, which supports arrow keys. */
const shell = ['/bin/sh', '-c', 'TERM=xterm-256color; export TERM; command -v bash >/dev/null && exec bash || exec sh'];

const frame = (stream: number, text: string): Buffer => Buffer.concat([Buffer.from([stream]), Buffer.from(text)]);

async function dial(config: ClientConfig, path: string, signal: AbortSignal): Promise<WebSocket> {
  // get the token first, because a credential plugin may supply the client certificate along with it
  const token = await config.credentials?.token();
  signal.throwIfAborted();
  const { ca, cert, key } = clientPemNow(config);
  const { servers, proxyUrl, tlsServerName } = config;
  const [server = ''] = servers;
  const url = new URL(server);
  const host = withoutBrackets(url.hostname);
  const name = expectServerName(tlsServerName || host);
  const tls = { ca, cert, key, ...name, rejectUnauthorized: config.insecureSkipTlsVerify !== true };
  const socket =
    proxyUrl === undefined ? undefined : asConnecting((await proxyTunnel(proxyUrl, url, signal)) as Socket);
  return new WebSocket(`${server.replace(/^http/, 'ws').replace(/\/$/, '')}${path}`, protocols, {
    ...tls,
    headers: { ...identityHeaders(config, systemClock)(), ...(token && { authorization: `Bearer ${token}` }) },
    handshakeTimeout: handshakeMs,
    ...(socket && {
      createConnection: () => (url.protocol === 'https:' ? connectTls({ ...tls, host, socket }) : socket),
    }),
  });
}

/** Parses the Status that the error channel sends when the shell exits. Returns its message; undefined on success. */
function endText(message: string): string | undefined {
  return objectIn(message)?.['status'] === 'Success' ? undefined : messageIn(message);
}

/** Runs a shell in a container, with the user's permissions. */
export const openTerminal =
  (api: ApiAccess, config: ClientConfig): Handler<'terminal'> =>
  async (first, { signal, send, onMore }) => {
    let last = first;
    onMore((next) => (last = next)); // until the socket opens, only remember the latest terminal size
    const query = new URLSearchParams({ container: first.container, stdin: 'true', stdout: 'true', tty: 'true' });
    for (const word of shell) query.append('command', word);
    const path = await api.pathOf('pods', first.namespace, first.pod, 'exec');
    const socket = await dial(config, `${path}?${query.toString()}`, signal);
    const resize = ({ columns, rows }: TerminalRequest): void =>
      socket.send(frame(channel.resize, JSON.stringify({ Width: columns, Height: rows })));
    signal.addEventListener('abort', () => socket.close());
    const decoder = new TextDecoder();
    await new Promise<void>((resolve, reject) => {
      socket.once('open', () => {
        resize(last);
        onMore((next) => {
          if (next.columns !== last.columns || next.rows !== last.rows) resize(next);
          if (next.typed) socket.send(frame(channel.stdin, next.typed));
          last = next;
        });
      });
      socket.on('message', (data: Buffer) => {
        const text = data.subarray(1);
        if (data[0] === channel.error) {
          const failure = endText(String(text));
          if (failure !== undefined) reject(new Error(failure));
          return;
        }
        // apply backpressure to the container's shell if the page reads slowly
        socket.pause();
        void send(decoder.decode(text, { stream: true })).then(() => socket.resume());
      });
      socket.once('close', () => resolve());
      socket.once('unexpected-response', (_request, response) => {
        let body = '';
        response.setEncoding('utf8').on('data', (text: string) => (body += text));
        response.on('close', () => reject(new Error(messageIn(body) ?? `HTTP ${response.statusCode ?? ''}`)));
      });
      socket.on('error', reject);
    });
  };

function messageIn(body: string): string | undefined {
  try {
    return (JSON.parse(body) as { message?: string }).message;
  } catch {
    return body.slice(0, 300) || undefined;
  }
}
