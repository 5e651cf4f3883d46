/**
 * If a load balancer cannot listen on the Service's port, it reports the port that it uses instead in the `error` field
 * of the port's status: `kuorum.dev/open-at-8080`
 */
const movedPortPrefix = 'kuorum.dev/open-at-';

export const movedPortReason = (port: number): string => `${movedPortPrefix}${port}`;

/** Returns 8080 for `kuorum.dev/open-at-8080`; undefined for other errors, which mean that the port is not open. */
export function movedPortOf(reason: string): number | undefined {
  const port = reason.startsWith(movedPortPrefix) ? Number(reason.slice(movedPortPrefix.length)) : 0;
  return Number.isInteger(port) && port >= 1 && port <= 65_535 ? port : undefined;
}
