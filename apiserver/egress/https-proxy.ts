import { isIPv6 } from 'node:net';
import { unescape } from 'node:querystring';
import { environmentProxy } from '../../base/net/environment-proxy.ts';
import type { ConnectProxy } from './egress-selector.ts';
import { unbracketed } from './egress.ts';
import type { TunnelTarget } from './tunnel.ts';

/**
 * Returns the proxy that `HTTPS_PROXY` names for a server; undefined for a direct connection.
 * Throws for a SOCKS proxy.
 */
export function httpsProxy(target: TunnelTarget, environment: NodeJS.ProcessEnv): ConnectProxy | undefined {
  const host = isIPv6(target.host) ? `[${target.host}]` : target.host;
  const url = environmentProxy(new URL(`https://${host}:${target.port}`), environment);
  if (url === undefined) return undefined;
  const { protocol, hostname, port, username, password } = new URL(url);
  if (protocol === 'socks5:') throw new Error('HTTPS_PROXY must be an HTTP proxy for the API server, not SOCKS');
  const isSecure = protocol === 'https:';
  const credentials = Buffer.from(unescape(`${username}:${password}`)).toString('base64');
  return {
    host: unbracketed(hostname),
    port: Number(port || (isSecure ? 443 : 80)),
    ...(isSecure && { tls: {} }),
    ...(username !== '' && { authorization: `Basic ${credentials}` }),
  };
}
