/** For each minor version of etcd, the first patch release in which watch progress requests work. */
const orderedSincePatch: Readonly<Record<string, number>> = { '3.4': 31, '3.5': 13 };

/**
 * True if this etcd version answers progress requests reliably. Before 3.4.25 and 3.5.8, the response to a progress
 * request may arrive before events with earlier revisions (etcd issue 15220). Before 3.4.31 and 3.5.13, one request
 * that comes too early makes etcd ignore the next ones (issue 17507).
 */
export function progressIsOrderedIn(version: string): boolean {
  const match = /^(\d+)\.(\d+)\.(\d+)/.exec(version);
  if (match === null) return false;
  const [major, minor, patch] = match.slice(1).map(Number) as [number, number, number];
  if (major !== 3) return major > 3;
  if (minor >= 6) return true;
  return patch >= (orderedSincePatch[`3.${minor}`] ?? Number.POSITIVE_INFINITY);
}
