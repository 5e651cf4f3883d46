/** Functions over the limit that are known; the list only shrinks. `file#name` */
export const knownLongFunctions: ReadonlySet<string> = new Set([]);

/** Tests that may still use tap's `same`; the list only shrinks. */
export const looseComparisons = /^(node|store)\//;
