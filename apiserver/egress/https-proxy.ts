import { unescape } from 'node:querystring';
import { environmentProxy } from '../../base/net/environment-proxy.ts';
import type { ConnectProxy } from './egress-selector.ts';
import type { TunnelTarget } from './tunnel.ts';
import { addressOf, hostPort } from '../../base/net/host-port.ts';

/**
 * Returns the proxy that `HTTPS_PROXY` names for a server; undefined for a direct connection.
 * Throws for a SOCKS proxy.
 */
export function httpsProxy(target: TunnelTarget, environment: NodeJS.ProcessEnv): ConnectProxy | undefined {
  const url = environmentProxy(new URL(`https://${hostPort(target.host, target.port)}`), environment);
  if (url === undefined) return undefined;
  const { protocol, username, password } = new URL(url);
  if (protocol === 'socks5:') throw new Error('HTTPS_PROXY must be an HTTP proxy for the API server, not SOCKS');
  const credentials = Buffer.from(unescape(`${username}:${password}`)).toString('base64');
  return {
    ...addressOf(url),
    ...(protocol === 'https:' && { tls: {} }),
    ...(username !== '' && { authorization: `Basic ${credentials}` }),
  };
}
