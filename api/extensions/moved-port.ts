/** The error in a load balancer's port status if the port opens at another number: `kuorum.dev/open-at-8080` */
const elsewhere = 'kuorum.dev/open-at-';

export const movedPortReason = (port: number): string => `${elsewhere}${port}`;

/** Returns the number at which the port opens; undefined if it does not open. */
export const movedPortOf = (reason: string): number | undefined =>
  reason.startsWith(elsewhere) ? Number(reason.slice(elsewhere.length)) : undefined;
