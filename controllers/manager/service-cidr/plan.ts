import { conditionOf } from '../../../api/meta/conditions.ts';
import type { IPAddress, ServiceCIDR } from '../../../api/types/networking-v1.ts';
import type { Condition } from '../../../api/types/meta-v1.ts';
import { IpBlock } from '../../../base/net/ip-block.ts';
import { asStored } from '../../../base/time/stored-times.ts';

export const finalizer = 'networking.k8s.io/service-cidr-finalizer';
/** How long API servers may take to see that a range is being deleted. Until then, they may still allocate from it. */
const noticeMs = 10_000;

const blocksOf = ({ spec }: ServiceCIDR): IpBlock[] => (spec?.cidrs ?? []).flatMap((cidr) => IpBlock.parse(cidr) ?? []);

/**
 * True if the address is in the block and can be allocated to a Service. That excludes the block's first address and,
 * in IPv4, its broadcast address.
 */
function offers(block: IpBlock, address: string): boolean {
  const offset = block.offsetOf(address);
  if (offset === undefined || offset === 0n) return false;
  return block.family === 'IPv6' || offset < block.size - 1n;
}

const contains = (outer: IpBlock, inner: IpBlock): boolean => outer.overlaps(inner) && outer.bits <= inner.bits;

export const rangeCanAllocate = (range: ServiceCIDR, address: string): boolean =>
  blocksOf(range).some((block) => offers(block, address));

export const rangesOverlap = (a: ServiceCIDR, b: ServiceCIDR): boolean =>
  blocksOf(a).some((block) => blocksOf(b).some((other) => other.overlaps(block)));

/** True if an API server has allocated the address for a Service. */
export const isAllocated = ({ metadata }: IPAddress): boolean =>
  metadata?.labels?.['ipaddress.kubernetes.io/managed-by'] === 'ipallocator.k8s.io';

/** True if a Service has an address that is in this range and in no other range. */
function isNeeded(range: ServiceCIDR, ranges: readonly ServiceCIDR[], addresses: readonly IPAddress[]): boolean {
  const others = ranges.filter((other) => other.metadata?.name !== range.metadata?.name);
  const covering = others.flatMap(blocksOf);
  if (blocksOf(range).every((block) => covering.some((other) => contains(other, block)))) return false;
  return addresses.some((address) => {
    const ip = address.metadata?.name ?? '';
    return isAllocated(address) && rangeCanAllocate(range, ip) && !others.some((other) => rangeCanAllocate(other, ip));
  });
}

type Ready = Pick<Condition, 'status' | 'reason' | 'message'>;

export type RangeStep =
  | { readonly action: 'protect' | 'release' }
  | { readonly action: 'wait'; readonly ms: number }
  | { readonly action: 'report'; readonly ready: Ready };

const ready: Ready = { status: 'True', reason: '', message: 'Kubernetes Service CIDR is ready' };
const blocked: Ready = {
  status: 'False',
  reason: 'Terminating',
  message: 'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
};

const isReported = (range: ServiceCIDR, wanted: Ready): boolean => {
  const condition = conditionOf(range, 'Ready');
  return (['status', 'reason', 'message'] as const).every((field) => (condition?.[field] ?? '') === wanted[field]);
};

/** Plans the next step for a range of Service addresses; undefined if there is nothing to do. */
export function planRange(
  range: ServiceCIDR,
  ranges: readonly ServiceCIDR[],
  addresses: readonly IPAddress[],
  nowMs: number,
  correct = asStored,
): RangeStep | undefined {
  const { deletionTimestamp, finalizers = [] } = range.metadata ?? {};
  const isProtected = finalizers.includes(finalizer);
  const report = (wanted: Ready): RangeStep | undefined =>
    isReported(range, wanted) ? undefined : { action: 'report', ready: wanted };
  if (deletionTimestamp === undefined) return isProtected ? report(ready) : { action: 'protect' };
  if (!isProtected) return undefined;
  if (isNeeded(range, ranges, addresses)) return report(blocked);
  const ms = correct('deletion', Date.parse(deletionTimestamp)) + noticeMs - nowMs;
  return ms > 0 ? { action: 'wait', ms } : { action: 'release' };
}
