import { ignoreOutputErrors, notice } from '../../base/print.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { changeCluster as change, renewLinks } from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';

/** Makes this command print what it is waiting for during a long wait. */
export const reportLongWaits = (): void => void (longWaits.tell = notice);

/** Runs `work` under the cluster's lock, so that no other command changes the cluster meanwhile. */
export function changeCluster<T>(dataDir: string, work: (layout: Layout) => Promise<T>): Promise<T> {
  reportLongWaits();
  ignoreOutputErrors();
  return change(dataDir, (layout) => work(layout).finally(() => renewLinks(layout.dataDir)), notice);
}
