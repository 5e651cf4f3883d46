import { longWaits } from '../../base/time/long-wait.ts';
import { changeCluster as change, renewLinks } from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';

/** Prints to standard error, because work that another command left is not part of this command's output. */
export const notice = (line: string): void => void process.stderr.write(`kuorum: ${line}\n`);

/** Lets this command say what it waits for, when a wait gets long. */
export const tellLongWaits = (): void => void (longWaits.tell = notice);

/** Changes a cluster while no other command changes it. */
export function changeCluster<T>(dataDir: string, work: (layout: Layout) => Promise<T>): Promise<T> {
  tellLongWaits();
  return change(dataDir, (layout) => work(layout).finally(() => renewLinks(layout.dataDir)), notice);
}
