/**
 * Kernel settings that pods may change by default, because they affect only one pod.
 * The number in a list's name is a Kubernetes minor version: `safeSysctls27` applies since 1.27.
 */
const ipv4 = (names: string): string[] => names.split(' ').map((name) => `net.ipv4.${name}`);

export const safeSysctls0: readonly string[] = [
  'kernel.shm_rmid_forced',
  ...ipv4('ip_local_port_range tcp_syncookies ping_group_range ip_unprivileged_port_start'),
];
export const safeSysctls27: readonly string[] = [...safeSysctls0, ...ipv4('ip_local_reserved_ports')];
export const safeSysctls29: readonly string[] = [
  ...safeSysctls27,
  ...ipv4('tcp_keepalive_time tcp_fin_timeout tcp_keepalive_intvl tcp_keepalive_probes'),
];
export const safeSysctls32: readonly string[] = [...safeSysctls29, ...ipv4('tcp_rmem tcp_wmem')];
export const safeSysctls37: readonly string[] = [
  ...safeSysctls32,
  ...ipv4('tcp_slow_start_after_idle tcp_notsent_lowat'),
];

/** the settings that the kubelet allows by default */
export const safeSysctls = safeSysctls37;
