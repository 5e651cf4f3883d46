/** `10.244.1.5:80`, `[fd00::5]:80` */
export const hostPort = (host: string, port: number | string): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

/** `[fd00::5]` becomes `fd00::5`; other hosts stay as they are. */
export const withoutBrackets = (host: string): string => host.replace(/^\[|\]$/g, '');

/** Returns the host and port of an `http:` or `https:` URL, as `listen` and `connect` take them. */
export function addressOf(url: string): { host: string; port: number } {
  const { protocol, hostname, port } = new URL(url);
  return { host: withoutBrackets(hostname), port: Number(port || (protocol === 'https:' ? 443 : 80)) };
}
