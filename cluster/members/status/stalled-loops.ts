import type { Lease } from '../../../api/types/coordination-v1.ts';

/** Why the controllers or the scheduler cannot work, although their replicas are healthy. */
export interface StalledLoop {
  /** `kube-controller-manager` or `kube-scheduler` */
  readonly name: string;
  readonly why: string;
  /** the command that cures it */
  readonly repair: string;
}

/** A live holder, such as the real kube-scheduler, renews its Lease every few seconds. */
const unrenewedMsMax = 30_000;
/** A Lease of at most this duration needs no repair, because a replica soon takes it over. */
const shortLeaseSeconds = 60;

const isReplica = (holder: string, replicas: readonly string[]): boolean =>
  replicas.some((name) => holder.startsWith(`${name}_`));

/** Reports a long Lease whose holder is no replica and does not renew it. The replicas wait until it expires. */
export function abandonedLease({ metadata, spec }: Lease, replicas: readonly string[], nowMs: number): StalledLoop[] {
  const { holderIdentity: holder = '', leaseDurationSeconds: seconds = 0, renewTime } = spec ?? {};
  if (holder === '' || isReplica(holder, replicas) || seconds <= shortLeaseSeconds) return [];
  const unrenewedMs = nowMs - Date.parse(renewTime ?? metadata?.creationTimestamp ?? '');
  if (unrenewedMs <= unrenewedMsMax) return [];
  const name = metadata?.name ?? '';
  const age = `was last renewed ${Math.round(unrenewedMs / 1000)} s ago`;
  const why = `its Lease lasts ${seconds} s, is held by "${holder}", which is no replica, and ${age}`;
  return [{ name, why, repair: `kubectl -n kube-system delete lease ${name}` }];
}
