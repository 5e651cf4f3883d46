/**
 * A configuration for a real kubelet. With it, the kubelet does not modify the machine, and works with any cgroup
 * version and on a full disk.
 */
export const isolatedKubeletConfig = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  // create no cgroups, because they would be left behind after the test
  cgroupsPerQOS: false,
  enforceNodeAllocatable: [],
  cgroupDriver: 'cgroupfs',
  failCgroupV1: false,
  failSwapOn: false,
  makeIPTablesUtilChains: false,
  // no eviction or image GC, even if this machine's disk is full
  evictionHard: { 'memory.available': '1Mi' },
  imageGCHighThresholdPercent: 100,
} as const;
