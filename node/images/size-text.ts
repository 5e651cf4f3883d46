/** Returns a size such as `12.3 MB`, in the units of registries and Docker. */
export function sizeText(bytes: number): string {
  // the limits are the smallest numbers that round up to 1000 and to 100
  const [unit, divisor] = bytes >= 999.5e6 ? ['GB', 1e9] : bytes >= 999.5e3 ? ['MB', 1e6] : ['kB', 1e3];
  return `${(bytes / divisor).toFixed(bytes / divisor < 99.95 ? 1 : 0)} ${unit}`;
}
