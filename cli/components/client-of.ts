import { UserError } from '../../base/user-error.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { KubeconfigError, loadKubeconfig } from '../../client/kubeconfig.ts';
import type { ClientConfig, KubeClient } from '../../client/types.ts';

/** Reads a kubeconfig. Throws a UserError if the file is unusable. */
export function configOf(kubeconfig: string, userAgent: string): ClientConfig {
  try {
    return { ...loadKubeconfig(kubeconfig), userAgent };
  } catch (error) {
    throw error instanceof KubeconfigError ? new UserError(error.message) : error;
  }
}

export const clientOf = (kubeconfig: string, userAgent: string): KubeClient =>
  createKubeClient(configOf(kubeconfig, userAgent));
