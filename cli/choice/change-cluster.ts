import { changeCluster as change, renewLinks } from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';

/** Prints to standard error, because work that another command left is not part of this command's output. */
export const notice = (line: string): void => void process.stderr.write(`kuorum: ${line}\n`);

/** Changes a cluster while no other command changes it. */
export const changeCluster = <T>(dataDir: string, work: (layout: Layout) => Promise<T>): Promise<T> =>
  change(dataDir, (layout) => work(layout).finally(() => renewLinks(layout.dataDir)), notice);
