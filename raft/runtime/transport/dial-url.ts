/**
 * For fault injection only: `KUORUM_PEER_DIAL="https://h:1>https://h:9 https://h:2>https://h:8"` makes this process
 * dial the proxy after each `>` instead of the peer before it. The peers' own URLs and identities do not change.
 */
export function dialUrl(url: string, overrides = process.env['KUORUM_PEER_DIAL'] ?? ''): string {
  if (overrides === '') return url;
  const wanted = overrides.split(' ').map((pair) => pair.split('>'));
  return wanted.find(([from]) => from === url)?.[1] ?? url;
}
