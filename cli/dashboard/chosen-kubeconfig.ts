import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { kubeconfigPaths } from '../../cluster/files.ts';

/**
 * Chooses the kubeconfig, in this order: the one that the user has named, $KUBECONFIG, the one of this folder's
 * cluster, kubectl's default file. So if the user has selected a cluster for kubectl, the dashboard shows the same one.
 */
export function chosenKubeconfigs(
  named: string | undefined,
  folderKubeconfig: string | undefined,
  environment: NodeJS.ProcessEnv = process.env,
): readonly string[] {
  if (named !== undefined) return [resolve(named)];
  const isNamed = (environment['KUBECONFIG'] ?? '') !== '';
  if (!isNamed && folderKubeconfig !== undefined && existsSync(folderKubeconfig)) return [folderKubeconfig];
  return kubeconfigPaths(environment);
}
