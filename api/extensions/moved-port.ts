/** The error in a load balancer's port status if it listens on a different port number: `kuorum.dev/open-at-8080` */
const movedPortPrefix = 'kuorum.dev/open-at-';

export const movedPortReason = (port: number): string => `${movedPortPrefix}${port}`;

/** Returns the port number that is used instead; undefined if the port could not be opened. */
export const movedPortOf = (reason: string): number | undefined =>
  reason.startsWith(movedPortPrefix) ? Number(reason.slice(movedPortPrefix.length)) : undefined;
