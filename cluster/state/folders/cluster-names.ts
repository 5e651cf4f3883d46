import { lstatSync } from 'node:fs';
import { basename, join } from 'node:path';
import { namesIn } from './folder-content.ts';

/**
 * True if a file or folder with this name in the data directory belongs to the cluster. That includes the folders of
 * former nodes, and old replica data that was moved aside. All other files belong to the user.
 */
export const isOfCluster = (name: string): boolean =>
  /^((cluster|membership|healed|recovered|unfinished|merged|origin)\.json|kubeconfig(\.invalid)?|scheduler-config\.yaml)(\.\d+\.tmp)?$/.test(
    name,
  ) ||
  /^(pki|link|logs|run|node-volumes|(replica|node)-\d+((\.restored)?\.deleted|\.restored|\.(removed|damaged|before-\w+)-\d{8}T\d{6}Z(-\d+)?(\.partial)?)?)$/.test(
    name,
  );

/** Paths that show that Kuorum has used a folder, even if its cluster.json is lost or was never written. */
const signs = [
  /^replica-\d+[^/]*\/(raft|store|version\.json|kuorum\.restoring)$/,
  /^node-\d+\/(kubelet|runtime-choice\.json)$/,
  /^node-volumes\/(pvc-|\.made$)/,
  /^(pki\/etcd-ca|link\/machine)\./,
  /^(logs|run)\/(front|replica-\d+|node-\d+)\./,
];
/** Paths that prove nothing. The library opens its log first, and containers' files survive a non-root `rm -r`. */
const neutral = /\/lost\+found$|^logs\/cluster\.log$|^node-\d+\/(tmp|log|run|cni-config|cni-plugins)$/;

/** Returns the user's files and folders that have a cluster's names. Empty if Kuorum has used the folder. */
export function takenNames(dir: string): string[] {
  const names = namesIn(dir).filter((name) => isOfCluster(name) && !/\.tmp$|^(cluster|origin)\.json$/.test(name));
  const pathsIn = (name: string): string[] => namesIn(join(dir, name)).map((inside) => `${name}/${inside}`);
  const isUsed = names.flatMap(pathsIn).some((path) => signs.some((sign) => sign.test(path)));
  if (isUsed || basename(dir) === '.kuorum') return [];
  return names.filter((name) => {
    const stats = lstatSync(join(dir, name), { throwIfNoEntry: false });
    return stats?.isFile() ? stats.size > 0 : pathsIn(name).some((path) => !neutral.test(path));
  });
}

/** Returns why a new cluster must not begin in `dir`: it would overwrite the user's files, and `reset` delete them. */
export function takenNamesFault(dir: string): string | undefined {
  const taken = namesIn(dir).includes('cluster.json') ? [] : takenNames(dir);
  if (taken.length === 0) return undefined;
  return `${dir} already contains ${taken.join(', ')}, which a cluster could overwrite or delete. Use an empty or new folder`;
}
