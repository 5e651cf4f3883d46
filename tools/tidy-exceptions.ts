/** Functions over the limit that are known; the list only shrinks. `file#name` */
export const knownLongFunctions: ReadonlySet<string> = new Set([]);

/** Tests that may still use tap's `same`; the list only shrinks. */
export const looseComparisons =
  /^(cli|cluster|e2e|library|node|store|tools|wire)\/|^sim\/run\/seeds|\.(peers|e2e)\.test\.ts$/;
