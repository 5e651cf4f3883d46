/** Returns a size such as `12.3 MB`, in decimal units, as registries and Docker do. */
export function sizeText(bytes: number): string {
  // the thresholds allow for rounding: 999.5 would print as 1000, and 99.95 as 100.0
  const [unit, divisor] = bytes >= 999.5e6 ? ['GB', 1e9] : bytes >= 999.5e3 ? ['MB', 1e6] : ['kB', 1e3];
  return `${(bytes / divisor).toFixed(bytes / divisor < 99.95 ? 1 : 0)} ${unit}`;
}
