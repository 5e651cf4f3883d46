import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { socketPathFor } from '../../../base/net/socket-path.ts';
import { ImageStore, type ImageStoreOptions } from '../../images/image-store.ts';
import { imagesFolder } from '../../images/images-folder.ts';
import { findOciRuntime } from '../../runtime/oci/find-oci-runtime.ts';
import { makeTraversable } from '../../runtime/make-traversable.ts';
import { startOciRuntime } from '../../runtime/server.ts';

interface OciContainersOptions {
  readonly folder: string;
  readonly images: ImageStoreOptions;
  readonly podNetwork: 'own' | 'current' | undefined;
  readonly podCidr: string | undefined;
  /** how long containers may take to stop on `close`; if undefined, `close` leaves them running */
  readonly endsWithinMs: number | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

/** Starts a CRI server in this process. It runs containers with this machine's runc or crun. */
export async function serveOciContainers(options: OciContainersOptions) {
  const { folder, podNetwork = 'own', podCidr, endsWithinMs, clock, log } = options;
  const oci = await findOciRuntime();
  await makeTraversable(folder);
  const images = await ImageStore.open(imagesFolder(), options.images);
  const endpoint = `unix://${socketPathFor(join(folder, 'cri.sock'))}` as const;
  const server = await startOciRuntime(endpoint, { folder, images, oci, network: podNetwork, podCidr, clock, log });
  const close = async (): Promise<void> => {
    if (endsWithinMs !== undefined) await server.runtime.stopContainers(endsWithinMs);
    await server.close();
  };
  return { endpoint, limitations: () => [...server.runtime.shortcomings.all.values()], close };
}
