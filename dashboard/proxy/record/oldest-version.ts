import { isExpired } from '../../../client/api-errors.ts';
import type { KubeList, KubeObject } from '../../../client/types.ts';
import type { ApiAccess } from '../api-access.ts';

/** The fraction of the history's versions to skip. We skip the oldest, which the store may compact while we read. */
const spare = 0.15;
const stepsMax = 40;

/**
 * Finds roughly the oldest version up to `high` for which `isThere` is true, in a logarithmic number of steps.
 * It searches back from `high` in growing steps, because the result is usually near: older versions are compacted.
 */
export async function oldestOf(high: number, isThere: (version: number) => Promise<boolean>): Promise<number> {
  let known = high;
  let lost = 0;
  for (let step = 64; known - step > 0; step *= 4) {
    if (!(await isThere(high - step))) {
      lost = high - step;
      break;
    }
    known = high - step;
  }
  for (let i = 0; i < stepsMax && known - lost > Math.max(1, (high - known) * 0.1); i++) {
    const middle = Math.floor((known + lost) / 2);
    if (middle > 0 && (await isThere(middle))) known = middle;
    else lost = middle;
  }
  return known;
}

/**
 * Returns a resource version slightly newer than the oldest that the API server can still list (usually five minutes
 * old); 0 if it cannot list past versions. This assumes numeric versions, which every server backed by etcd has.
 */
export async function oldestVersion({ client }: ApiAccess): Promise<number> {
  const list = (version: string): Promise<KubeList<KubeObject>> =>
    client.request('GET', `/api/v1/namespaces?limit=1${version}`);
  try {
    const newest = Number((await list('')).metadata.resourceVersion);
    if (!Number.isSafeInteger(newest) || newest <= 0) return 0;
    const oldest = await oldestOf(newest, async (version) => {
      try {
        await list(`&resourceVersion=${version}&resourceVersionMatch=Exact`);
        return true;
      } catch (error) {
        if (isExpired(error)) return false;
        throw error;
      }
    });
    const from = Math.ceil(oldest + (newest - oldest) * spare);
    return from < newest ? from : 0;
  } catch {
    // if the user may not list namespaces, the dashboard records only from now on
    return 0;
  }
}
