import type { LinuxContainerResources } from '../../cri/types.ts';
import type { OciResources } from './spec.ts';

/** Converts CRI resources to OCI resources. Omits fields that are 0 or '', which mean "unset" in CRI. */
export function containerResources(asked: LinuxContainerResources): OciResources {
  const { cpuShares, cpuQuota, cpuPeriod, cpusetCpus, cpusetMems, unified } = asked;
  // `8Ei`, the largest int64, is rounded up as a number, and runc refuses the result
  const [limit, swapLimit] = [asked.memoryLimitInBytes, asked.memorySwapLimitInBytes].map((bytes = 0) =>
    Math.min(bytes, Number.MAX_SAFE_INTEGER),
  );
  // `swap` limits memory plus swap. As in containerd, it defaults to the memory limit, which leaves no extra swap
  const swap = swapLimit || limit;
  return {
    cpu: {
      ...(cpuShares && { shares: cpuShares }),
      ...(cpuQuota && { quota: cpuQuota }),
      ...(cpuPeriod && { period: cpuPeriod }),
      ...(cpusetCpus && { cpus: cpusetCpus }),
      ...(cpusetMems && { mems: cpusetMems }),
    },
    memory: { ...(limit && { limit }), ...(swap && { swap }) },
    ...(unified && Object.keys(unified).length > 0 && { unified }),
  };
}
