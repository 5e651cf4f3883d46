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
  /^replica-\d+[^/]*\//,
  /^node-\d+\/(kubelet|runtime-choice\.json)$/,
  /^node-volumes\/(pvc-|\.made$)/,
  /^(pki\/etcd-ca|link\/machine)\./,
  /^(logs|run)\/(front|replica-\d+|node-\d+)\./,
];

/** Returns why a new cluster must not begin in `dir`: it would overwrite the user's files, and `reset` delete them. */
export function takenNamesFault(dir: string): string | undefined {
  const names = namesIn(dir).filter((name) => isOfCluster(name) && !/\.tmp$|^origin\.json$/.test(name));
  if (basename(dir) === '.kuorum' || names.includes('cluster.json')) return undefined;
  const paths = names.flatMap((name) => namesIn(join(dir, name)).map((inside) => `${name}/${inside}`));
  if (paths.some((path) => signs.some((sign) => sign.test(path)))) return undefined;
  const hasContent = (name: string): boolean => {
    const stats = lstatSync(join(dir, name), { throwIfNoEntry: false });
    if (stats?.isFile()) return stats.size > 0;
    // the library opens its log before it creates the cluster
    return namesIn(join(dir, name)).some((inside) => inside !== 'lost+found' && inside !== 'cluster.log');
  };
  const taken = names.filter(hasContent);
  if (taken.length === 0) return undefined;
  return `${dir} already contains ${taken.join(', ')}, which a cluster would overwrite and \`kuorum reset\` would delete. Use an empty or new folder`;
}
