import { dirname, join } from 'node:path';
import { isRefused } from '../../base/net/is-refused.ts';
import { UserError } from '../../base/user-error.ts';
import { KubeconfigError } from '../../client/kubeconfig.ts';
import { loadUsersCluster, type UsersCluster } from '../../client/users-kubeconfig.ts';
import { chosenKubeconfigs } from '../dashboard/chosen-kubeconfig.ts';
import { dataDirOf, findState, isClusterKubeconfig, resolveDataDir } from '../../cluster/files.ts';
import type { ClusterPlace, Layout } from '../../cluster/files.ts';
import { refuseOtherCluster } from '../../cluster/cluster.ts';

export interface KubeAccess extends ClusterPlace {
  readonly kubeconfig?: string;
  readonly context?: string;
}

function layoutOfKubeconfig(path: string): Layout | undefined {
  try {
    return isClusterKubeconfig(path) ? findState(resolveDataDir(dirname(path))) : undefined;
  } catch {
    return undefined; // a kubeconfig also works if the cluster's other files are unreadable
  }
}

/** Like `loadUsersCluster`, but throws if a cluster's own kubeconfig would reach another cluster, such as its copy. */
export function loadChosenCluster(paths: readonly string[], context?: string): UsersCluster {
  const cluster = loadUsersCluster(paths, context);
  const layout = paths.length === 1 ? layoutOfKubeconfig(paths[0]!) : undefined;
  if (layout !== undefined && layout.balancerUrl === cluster.config.servers[0]) refuseOtherCluster(layout);
  return cluster;
}

/**
 * Returns the cluster that a command targets: the one named by `--kubeconfig`, `--data-dir` or `--file`, or else the
 * default of `chosenKubeconfigs`. Throws a UserError if the kubeconfig cannot be loaded.
 */
export function clusterOf(access: KubeAccess): UsersCluster {
  const { kubeconfig, context, dataDir, file } = access;
  const isNamed = dataDir !== undefined || file !== undefined;
  // the kubeconfig of this folder's cluster has only one context, so `--context` alone must mean another kubeconfig
  const own = isNamed || (kubeconfig ?? context) === undefined ? join(dataDirOf(access), 'kubeconfig') : undefined;
  const paths = chosenKubeconfigs(kubeconfig ?? (isNamed ? own : undefined), own);
  try {
    return loadChosenCluster(paths, context);
  } catch (error) {
    if (!(error instanceof KubeconfigError)) throw error;
    const isOwn = context === undefined && paths.length === 1 && isClusterKubeconfig(paths[0]!);
    const repair = error.message.includes(': no context "')
      ? "Choose another with `kubectl config use-context`. If you have deleted the cluster's own, `kuorum up` restores it"
      : 'Correct the file, or delete it: `kuorum up` writes the file again';
    const advice = isOwn ? `. ${repair}` : '';
    throw new UserError(error.message + advice, 1, { cause: error });
  }
}

/** Returns advice to append to the error message if the connection was refused; '' for other errors. */
export const refusedAdvice = (error: unknown): string =>
  isRefused(error) ? '\nNo API server listens there. If the cluster is stopped, start it with `kuorum up`' : '';
