import { request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import type { Socket } from 'node:net';
import { hostPort } from '../../base/net/host-port.ts';
import { expectServerName } from '../../base/net/server-name.ts';
import { messageOf } from '../../base/message-of.ts';
import { limitTime } from '../../base/time/timeout.ts';
import { allowPartialTrustChain } from '../../base/crypto/trusted-certificates.ts';
import { connectUnix } from '../../base/net/unix-socket.ts';
import type { ConnectProxy } from './egress-selector.ts';

export interface TunnelTarget {
  readonly host: string;
  readonly port: number | string;
}

const timeoutMsDefault = 10_000;

const nameOf = (proxy: ConnectProxy): string =>
  'socketPath' in proxy ? proxy.socketPath : hostPort(proxy.host, proxy.port);

function connectOptionsOf(proxy: ConnectProxy): RequestOptions {
  if ('socketPath' in proxy) return { createConnection: () => connectUnix(proxy.socketPath) };
  const name = proxy.tls?.serverName ?? proxy.host;
  return {
    agent: false,
    host: proxy.host,
    port: proxy.port,
    ...proxy.tls,
    allowPartialTrustChain,
    // check the certificate against the proxy's name. Node.js would use the Host header, which names the target
    ...expectServerName(name),
  };
}

/** Opens a connection to `target` through a proxy. Rejects with the proxy's message if that fails. */
export function openTunnel(
  proxy: ConnectProxy,
  target: TunnelTarget,
  timeoutMs: number = timeoutMsDefault,
): Promise<Socket> {
  const authority = hostPort(target.host, target.port);
  const name = nameOf(proxy);
  const send = 'tls' in proxy ? httpsRequest : httpRequest;
  const headers = { host: authority, ...('authorization' in proxy && { 'proxy-authorization': proxy.authorization }) };
  return new Promise((resolve, reject) => {
    const call = send({ method: 'CONNECT', path: authority, headers, ...connectOptionsOf(proxy) });
    const answered = limitTime(call, timeoutMs);
    call.on('error', (error) =>
      reject(new Error(`dialing proxy ${name} failed: ${messageOf(error)}`, { cause: error })),
    );
    call.once('connect', ({ statusCode, statusMessage }, socket, head) => {
      answered();
      socket.on('error', () => {}); // the socket may fail before the caller adds its error listener
      if (statusCode !== 200) {
        socket.destroy();
        const why = `code ${statusCode}: ${statusCode} ${statusMessage}`;
        reject(new Error(`proxy error from ${name} while dialing ${authority}, ${why}`));
        return;
      }
      if (head.length > 0) socket.unshift(head);
      resolve(socket);
    });
    call.end();
  });
}
