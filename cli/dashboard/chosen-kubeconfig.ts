import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { readKubeconfig } from '../../client/kubeconfig.ts';
import { kubeconfigPaths } from '../../cluster/files.ts';

/**
 * Chooses the kubeconfig, in this order: `named`, $KUBECONFIG, the kubeconfig that `kuorum up` created in the working
 * directory, kubectl's default file. So if $KUBECONFIG is set, the dashboard shows the same cluster as kubectl.
 * The working directory's kubeconfig is skipped if it lacks `context`.
 */
export function chosenKubeconfigs(
  named: string | undefined,
  folderKubeconfig: string | undefined,
  environment: NodeJS.ProcessEnv = process.env,
  context?: string,
): readonly string[] {
  if (named !== undefined) return [resolve(named)];
  const isNamed = (environment['KUBECONFIG'] ?? '') !== '';
  if (isNamed || folderKubeconfig === undefined || !existsSync(folderKubeconfig)) return kubeconfigPaths(environment);
  const fits = context === undefined || readKubeconfig(folderKubeconfig).contexts?.some(({ name }) => name === context);
  return fits ? [folderKubeconfig] : kubeconfigPaths(environment);
}
