import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { kuorum, startCluster, stdoutOf } from '../../testing/local-cluster.ts';
import { buildConformanceImages } from './images.ts';
import { buildAddonImages, installAddon, type Addon } from '../testing/upstream/kubeadm-addons.ts';
import type { RunningCluster } from './running-cluster.ts';

const mustRun = (...args: string[]): Promise<string> => stdoutOf(`kuorum ${args.join(' ')}`, kuorum(args));

/**
 * Starts one replica and two nodes with real containers, using `kuorum up` and a separate image store. `addons` replace
 * the built-in Service proxy and DNS server. `buildMore` builds extra images in the folder passed to it.
 */
export async function startOwnCluster(
  addons: readonly Addon[] = [],
  buildMore?: (folder: string) => Promise<string>,
): Promise<RunningCluster> {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-conformance-images-'));
  process.env['KUORUM_IMAGES'] = join(folder, 'store');
  const removeImages = async (): Promise<void> => {
    // prune first, because `rm` may be unable to delete image files that are owned by subordinate uids
    await mustRun('image', 'prune', '--all');
    await rm(folder, { recursive: true, force: true });
  };
  try {
    await mustRun('image', 'load', await buildConformanceImages(folder));
    if (addons.length > 0) await mustRun('image', 'load', await buildAddonImages(join(folder, 'addons')));
    if (buildMore !== undefined) await mustRun('image', 'load', await buildMore(join(folder, 'more')));
    const cluster = await startCluster({
      replicas: 1,
      lease: '60s',
      runtime: 'oci',
      // some tests expect a pull to fail; without `offline: 'wait'`, the node would simulate the pod instead
      settings: {
        nodes: { offline: 'wait' },
        network: { proxy: addons.includes('kube-proxy') ? 'external' : 'builtin' },
      },
    });
    try {
      for (const addon of addons) await installAddon(cluster, addon);
    } catch (error) {
      await cluster.destroy();
      throw error;
    }
    return {
      kubeconfig: cluster.kubeconfig,
      async close() {
        await cluster.destroy();
        await removeImages();
      },
    };
  } catch (error) {
    await removeImages();
    throw error;
  }
}
