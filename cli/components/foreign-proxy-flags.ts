import { commonForeignFlags, withoutEffect, type ForeignFlag } from '../flags/foreign-flag.ts';

const noIpvs = 'there is no ipvs mode';
const noSysctls = "the proxy leaves the kernel's settings as they are";
const noResync = 'the proxy applies each change immediately';

/** Flags of kube-proxy that `kuorum proxy` accepts without effect, so that manifests for kube-proxy work. */
export const foreignProxyFlags: readonly ForeignFlag[] = [
  ...withoutEffect('the proxy does not listen on Service addresses', 'text', 'bind-address'),
  ...withoutEffect('a failure to bind the health port is always fatal', 'boolean', 'bind-address-hard-fail'),
  ...withoutEffect(noResync, 'duration', 'config-sync-period', 'iptables-min-sync-period', 'iptables-sync-period'),
  ...withoutEffect(noSysctls, 'number', 'conntrack-max-per-core', 'conntrack-min', 'oom-score-adj'),
  ...withoutEffect(noSysctls, 'boolean', 'conntrack-tcp-be-liberal'),
  ...withoutEffect(noSysctls, 'duration', 'conntrack-tcp-timeout-close-wait', 'conntrack-tcp-timeout-established'),
  ...withoutEffect(noSysctls, 'duration', 'conntrack-udp-timeout', 'conntrack-udp-timeout-stream'),
  ...withoutEffect(
    '--cluster-cidr determines which clients are pods',
    'text',
    'detect-local-mode',
    'pod-bridge-interface',
  ),
  ...withoutEffect('--cluster-cidr determines which clients are pods', 'text', 'pod-interface-name-prefix'),
  ...withoutEffect('NodePorts are never served on loopback addresses', 'boolean', 'iptables-localhost-nodeports'),
  ...withoutEffect('the masquerade bit is always 14', 'number', 'iptables-masquerade-bit'),
  ...withoutEffect(noIpvs, 'text', 'ipvs-exclude-cidrs', 'ipvs-scheduler'),
  ...withoutEffect(noIpvs, 'boolean', 'ipvs-strict-arp'),
  ...withoutEffect(noIpvs, 'duration', 'ipvs-min-sync-period', 'ipvs-sync-period', 'ipvs-tcp-timeout'),
  ...withoutEffect(noIpvs, 'duration', 'ipvs-tcpfin-timeout', 'ipvs-udp-timeout'),
  ...withoutEffect('there is no profiler', 'boolean', 'profiling'),
  ...commonForeignFlags,
];
