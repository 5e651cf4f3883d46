const ofIpc = /^(kernel\.(shm(all|max|mni|_rmid_forced)|msg(max|mnb|mni)|sem)|fs\.mqueue\..+)$/;

/** Returns the Linux namespace that a sysctl belongs to; undefined if the sysctl affects the whole machine. */
export function sysctlNamespace(name: string): 'network' | 'ipc' | undefined {
  if (name.startsWith('net.')) return 'network';
  return ofIpc.test(name) ? 'ipc' : undefined;
}
