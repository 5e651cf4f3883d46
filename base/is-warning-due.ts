/** Picks the repeated failures to warn about: the 1st, 2nd, 4th, 8th … 1,024th, and then every 1,024th. */
export const isWarningDue = (failures: number): boolean =>
  Number.isInteger(Math.log2(failures)) || failures % 1024 === 0;
