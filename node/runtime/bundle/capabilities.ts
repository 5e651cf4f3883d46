/** All Linux capabilities. The array index is the capability's number in the kernel. */
const names = (
  'CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE ' +
  'NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN ' +
  'SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE ' +
  'MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE'
)
  .split(' ')
  .map((name) => `CAP_${name}`);

/** The default capabilities of containers, the same as with containerd, CRI-O and Docker. */
const ordinary = (
  'CHOWN DAC_OVERRIDE FSETID FOWNER MKNOD NET_RAW SETGID SETUID SETFCAP SETPCAP NET_BIND_SERVICE SYS_CHROOT KILL ' +
  'AUDIT_WRITE'
)
  .split(' ')
  .map((name) => `CAP_${name}`);

/** Returns the capabilities in a hexadecimal bit mask, such as `CapBnd` in /proc/self/status. */
export function capabilitiesIn(mask: string): string[] {
  const bits = BigInt(`0x${mask}`);
  return names.filter((_, i) => ((bits >> BigInt(i)) & 1n) === 1n);
}

const fullName = (name: string): string => {
  const upper = name.toUpperCase();
  return upper === 'ALL' || upper.startsWith('CAP_') ? upper : `CAP_${upper}`;
};

export interface CapabilityRequest {
  readonly add: readonly string[];
  readonly drop: readonly string[];
  readonly isPrivileged: boolean;
  /** the capabilities that this runtime can grant */
  readonly available: readonly string[];
}

/** Returns a container's capabilities, omitting those that the runtime lacks. Throws for an unknown name in `add`. */
export function capabilitiesFor({ add, drop, isPrivileged, available }: CapabilityRequest): string[] {
  if (isPrivileged) return [...available];
  const added = add.map(fullName);
  const dropped = drop.map(fullName);
  const unknown = added.find((name) => name !== 'ALL' && !names.includes(name));
  if (unknown !== undefined) throw new Error(`unknown capability "${unknown}"`);
  const wanted = new Set(dropped.includes('ALL') ? [] : added.includes('ALL') ? names : ordinary);
  for (const name of added) wanted.add(name);
  for (const name of dropped) wanted.delete(name);
  return names.filter((name) => wanted.has(name) && available.includes(name));
}
