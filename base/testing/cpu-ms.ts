/** Measures the CPU time of `work`. Unlike the elapsed time, it hardly depends on how busy the machine is. */
export function cpuMs(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}
