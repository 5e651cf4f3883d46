import { mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { readNamesOrEmpty } from '../../../base/system/read-or-empty.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { Mount } from '../../cri/types.ts';
import { pathInRoot } from '../bundle/path-in-root.ts';
import type { Images } from '../images.ts';
import { mountOverlay, unmount } from '../oci/root-file-system.ts';

const folderName = 'volumes';
const ownerOf = (containerId: string, index: string): string => `${containerId}-volume-${index}`;

export interface ImageVolumeOptions {
  readonly containerId: string;
  /** the container's folder */
  readonly folder: string;
  readonly images: Images;
}

/** Prepares a read-only image volume, with the whole image or one of its folders. Other mounts are returned as is. */
export async function withImageVolume(
  mount: Mount,
  index: number,
  { containerId, folder, images }: ImageVolumeOptions,
): Promise<Mount> {
  const { image: wanted, imageSubPath = '' } = mount;
  if (!wanted?.image) return mount;
  if (mount.readonly !== true) throw new Error(`the image volume at ${mount.containerPath} must be read-only`);
  const image = await images.resolve(wanted.image);
  if (image === undefined)
    throw new GrpcError(grpcCode.notFound, `image "${wanted.image}" is not present on this node`);
  const own = join(folder, folderName, String(index));
  await mkdir(own, { recursive: true });
  await images.use(ownerOf(containerId, String(index)), image.id);
  // overlayfs needs two layers or more
  if (image.layers.length > 1) await mountOverlay(own, image.layers);
  const root = image.layers.length > 1 ? own : (image.layers[0] ?? own);
  const hostPath = await pathInRoot(root, imageSubPath);
  await stat(hostPath).catch((error: unknown) => {
    throw new Error(`image "${wanted.image}" has no "${imageSubPath}"`, { cause: error });
  });
  return { ...mount, hostPath, image: { ...wanted, imageRef: image.id } };
}

export async function removeImageVolumes({ containerId, folder, images }: ImageVolumeOptions): Promise<void> {
  for (const index of await readNamesOrEmpty(join(folder, folderName))) {
    await unmount(join(folder, folderName, index));
    await images.release(ownerOf(containerId, index));
  }
}
