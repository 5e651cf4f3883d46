import { cidrFamily } from '../../api/meta/ip.ts';
import { UserError, throwUserError } from '../../base/user-error.ts';
import type { NodeRanges } from '../../controllers/manager/controller-context.ts';
import { checkDivision } from '../../controllers/manager/node-ipam/range-pool.ts';
import { type FlagValues, checkRanges } from '../flags/flags.ts';

const maskSizes = { IPv4: 24, IPv6: 64 } as const;

/** The source of nodes' pod CIDRs: this process divides `ranges`, or the cloud provider assigns them, or neither. */
export type RangeSource = { readonly ranges: NodeRanges } | 'provider' | 'nobody';

function clusterRanges(values: FlagValues): readonly string[] {
  const ranges = checkRanges('--cluster-cidr', values.list('cluster-cidr'));
  if (ranges.length === 0) throw new UserError('--allocate-node-cidrs needs --cluster-cidr, the range of all pods');
  if (ranges.length > 2 || new Set(ranges.map(cidrFamily)).size < ranges.length)
    throw new UserError('--cluster-cidr takes one range, or one of IPv4 and one of IPv6');
  return ranges;
}

/** Reads the flags of `node-ipam-controller`, with the same meaning as in kube-controller-manager. */
export function rangeSource(values: FlagValues): RangeSource {
  if (!values.boolean('allocate-node-cidrs')) return 'nobody';
  const allocator = values.text('cidr-allocator-type');
  if (allocator === 'CloudAllocator') return 'provider';
  if (allocator !== 'RangeAllocator')
    throw new UserError(`--cidr-allocator-type must be RangeAllocator or CloudAllocator, not "${allocator}"`);
  const clusterCidrs = clusterRanges(values);
  const common = values.number('node-cidr-mask-size');
  if (common !== 0 && clusterCidrs.length > 1)
    throw new UserError('with two ranges use --node-cidr-mask-size-ipv4 and --node-cidr-mask-size-ipv6');
  const ranges: NodeRanges = {
    clusterCidrs,
    maskSizes: clusterCidrs.map((cidr) => {
      const family = cidrFamily(cidr) ?? 'IPv4';
      return values.number(`node-cidr-mask-size-${family.toLowerCase()}`) || common || maskSizes[family];
    }),
    serviceCidrs: values.list('service-cluster-ip-range'),
  };
  try {
    for (const [i, cidr] of clusterCidrs.entries()) checkDivision(cidr, ranges.maskSizes[i] ?? 0);
  } catch (error) {
    throwUserError(error);
  }
  return { ranges };
}
