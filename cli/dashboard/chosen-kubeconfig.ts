import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { kubeconfigPaths } from '../../cluster/files.ts';

/**
 * Chooses the cluster: a named kubeconfig, then $KUBECONFIG, then the cluster of this folder, and last kubectl's own
 * file. So kubectl and the dashboard show the same cluster wherever the user has told kubectl which one.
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
