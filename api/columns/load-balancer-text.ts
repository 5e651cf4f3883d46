interface Ingress {
  ip?: string;
  hostname?: string;
}

/** Addresses of a load balancer, sorted and without duplicates. */
export const loadBalancerText = (ingress: readonly Ingress[] | undefined): string =>
  [...new Set((ingress ?? []).map((entry) => entry.ip || entry.hostname || '').filter((text) => text !== ''))]
    .sort()
    .join(',');
