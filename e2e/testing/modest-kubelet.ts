/**
 * The configuration of a real kubelet that leaves the machine as it is, whatever its cgroups, and works on a full disk.
 */
export const modestKubelet = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  // it makes no cgroups of its own, which would stay behind
  cgroupsPerQOS: false,
  enforceNodeAllocatable: [],
  cgroupDriver: 'cgroupfs',
  failCgroupV1: false,
  failSwapOn: false,
  makeIPTablesUtilChains: false,
  // however full the disk of this machine is
  evictionHard: { 'memory.available': '1Mi' },
  imageGCHighThresholdPercent: 100,
} as const;
