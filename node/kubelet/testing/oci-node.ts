import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';
import type { ContainerStatus } from '../../../api/types/core-v1.ts';
import { pods } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { createCriClient } from '../../cri/client.ts';
import { ImageStore } from '../../images/image-store.ts';
import { busyboxImage } from '../../images/testing/busybox-image.ts';
import { named, pointerTo, writeLayout, type MadeImage } from '../../images/testing/images.ts';
import type { KubeletOptions } from '../kubelet.ts';
import { startNode } from './node.ts';

/** Starts a node with real containers and its own image store. Call it in the namespaces of `inOwnNetwork`. */
export async function startOciNode(t: Test, options: Partial<KubeletOptions> = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-oci-kubelet-'));
  t.teardown(() => rm(folder, { recursive: true }));
  process.env['KUORUM_IMAGES'] = join(folder, 'images');
  const node = await startNode(t, { runtimeEndpoint: 'oci', podNetwork: 'current', ...options });
  return {
    ...node,
    restart: () => node.restart(),
    get kubelet() {
      return node.kubelet;
    },
    /** Loads the image `made` (default: busybox) into the node's image store as `name`. */
    async load(name: string, made?: MadeImage): Promise<void> {
      const image = made ?? (await busyboxImage());
      const layout = join(folder, 'layout');
      await writeLayout(layout, [pointerTo(image, named(name))], [image]);
      await (await ImageStore.open(join(folder, 'images'))).load(layout);
    },
    statusOf: (name: string): ContainerStatus | undefined => node.get(name)?.status?.containerStatuses?.[0],
    logOf(name: string): Promise<string> {
      const folderName = `default_${name}_${node.get(name)?.metadata?.uid}`;
      return readFile(join(node.dataDir, 'logs', 'pods', folderName, 'c', '0.log'), 'utf8').catch(() => '');
    },
    /** Deletes a pod, and waits until its mounts and processes are gone. */
    async end(name: string): Promise<void> {
      await node.client.resource(pods).delete(name, 'default', { gracePeriodSeconds: 0 });
      const cri = createCriClient(node.kubelet.runtimeEndpoint);
      const isGone = async (): Promise<boolean> =>
        (await cri.call('ListPodSandbox', {})).items.every(({ metadata }) => metadata.name !== name);
      await eventually(`nothing of ${name} is left`, isGone).finally(() => cri.close());
    },
  };
}
