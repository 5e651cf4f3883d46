import { longWaits } from '../../base/time/long-wait.ts';
import { changeCluster as change, renewLinks } from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';

/**
 * Prints a notice, such as one about another command's unfinished work. Uses standard error, to keep it out of this
 * command's regular output.
 */
export const notice = (line: string): void => void process.stderr.write(`kuorum: ${line}\n`);

/** Makes this command print what it is waiting for during a long wait. */
export const reportLongWaits = (): void => void (longWaits.tell = notice);

/** Runs `work` under the cluster's lock, so that no other command changes the cluster meanwhile. */
export function changeCluster<T>(dataDir: string, work: (layout: Layout) => Promise<T>): Promise<T> {
  reportLongWaits();
  return change(dataDir, (layout) => work(layout).finally(() => renewLinks(layout.dataDir)), notice);
}
