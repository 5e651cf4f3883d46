import type { Kubelet, KubeletOptions } from './kubelet-options.ts';
import { NodeKubelet } from './node-kubelet.ts';
import { detectEnvironment } from './kubelet-environment.ts';

export type { Kubelet, KubeletOptions } from './kubelet-options.ts';

/** Runs this machine as a node. Rejects if the runtime is unreachable. The API server need not be up yet. */
export async function startKubelet(options: KubeletOptions): Promise<Kubelet> {
  const surroundings = await detectEnvironment(options);
  try {
    const kubelet = new NodeKubelet(options, surroundings);
    await kubelet.start();
    return kubelet;
  } catch (error) {
    await surroundings.runtime.close();
    throw error;
  }
}
