import type { Duplex } from 'node:stream';
import { Client } from 'undici';

/**
 * Opens a connection to `target` through an HTTP or HTTPS proxy.
 * It is for callers that need a raw socket, such as for a WebSocket.
 */
export async function proxyTunnel(proxyUrl: string, target: URL, signal: AbortSignal): Promise<Duplex> {
  const { origin, protocol, username, password } = new URL(proxyUrl);
  if (protocol === 'socks5:') throw new Error('this connection needs an HTTP or HTTPS proxy, not SOCKS');
  const path = `${target.hostname}:${target.port || (target.protocol === 'https:' ? 443 : 80)}`;
  const login = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64');
  const headers = { host: path, ...(username !== '' && { 'proxy-authorization': `Basic ${login}` }) };
  const proxy = new Client(origin, { allowH2: false });
  try {
    const { statusCode, socket } = await proxy.connect({ path, headers, signal });
    if (statusCode === 200) return socket;
    socket.on('error', () => {}).destroy();
    throw new Error(`the proxy answered ${statusCode}`);
  } finally {
    await proxy.close();
  }
}
