import { createHash, randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { rfc3339Micro } from '../../base/time/rfc3339.ts';
import { identityLabel, identityValue } from '../../api/storageversion/server-identity.ts';
import type { Lease } from '../../api/types/coordination-v1.ts';

const durationSeconds = 3600;

/** Returns the id (`apiserver-…`) of the API server at `address` on this machine. A restart does not change it. */
export const identityOf = (address: string): string =>
  `apiserver-${createHash('sha256').update(`${hostname()}/${address}`).digest('hex').slice(0, 32)}`;

/** The Lease in kube-system that shows that the server `id` is alive. */
export const identityLease = (id: string, nowMs: number): Lease => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: {
    namespace: 'kube-system',
    name: id,
    labels: { [identityLabel]: identityValue, 'kubernetes.io/hostname': hostname() },
  },
  spec: {
    holderIdentity: `${id}_${randomUUID()}`,
    leaseDurationSeconds: durationSeconds,
    renewTime: rfc3339Micro(nowMs),
  },
});

/** True if this is an API server's identity Lease, and it has expired (an hour after its last renewal). */
export const isAbandoned = ({ metadata, spec }: Lease, nowMs: number): boolean => {
  if (metadata?.labels?.[identityLabel] === undefined) return false;
  const { renewTime, leaseDurationSeconds } = spec ?? {};
  return !renewTime || !leaseDurationSeconds || Date.parse(renewTime) + leaseDurationSeconds * 1000 < nowMs;
};
