import { elapsedMs, type Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { CriClient } from '../../cri/client.ts';
import type { Image } from '../../cri/types.ts';
import type { KubeletSettings } from '../configuration/fields.ts';
import { unlessGone } from '../plan/observed-pod.ts';
import { fileSystemOf } from '../stats/folder-usage.ts';
import { bytesToFree, isImageUsed, removableImages, type KnownImage } from './plan-image-removal.ts';

export interface ImageGarbageOptions {
  readonly cri: CriClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly settings: KubeletSettings;
  readonly warn: (reason: string, message: string) => void;
}

/** Removes unused images if the disk becomes full or the images are old. */
export class ImageGarbage {
  readonly #options: ImageGarbageOptions;
  readonly #known = new Map<string, KnownImage>();

  constructor(options: ImageGarbageOptions) {
    this.#options = options;
  }

  async #scanImages(): Promise<{ images: readonly Image[]; inUse: ReadonlySet<string> }> {
    const { cri, clock } = this.#options;
    const nowMs = elapsedMs(clock);
    const [{ images }, { containers }] = await Promise.all([
      cri.call('ListImages', {}),
      cri.call('ListContainers', {}),
    ]);
    const inUse = new Set(containers.flatMap(({ imageRef, imageId = '', image }) => [imageRef, imageId, image.image]));
    for (const { id } of containers) {
      const answer = await unlessGone(cri.call('ContainerStatus', { containerId: id }));
      for (const { image } of answer?.status.mounts ?? []) if (image) inUse.add(image.image);
    }
    const ids = new Set(images.map(({ id }) => id));
    for (const id of this.#known.keys()) if (!ids.has(id)) this.#known.delete(id);
    for (const image of images) {
      const { foundMs = nowMs, usedMs = 0 } = this.#known.get(image.id) ?? {};
      this.#known.set(image.id, { foundMs, usedMs: isImageUsed(image, inUse) ? nowMs : usedMs });
    }
    return { images, inUse };
  }

  async #removable(minimumAgeMs: number): Promise<Image[]> {
    const { images, inUse } = await this.#scanImages();
    return removableImages({ images, known: this.#known, inUse, nowMs: elapsedMs(this.#options.clock), minimumAgeMs });
  }

  /** Removes the images in order until it has freed `wantedBytes`. Resolves with the freed bytes. */
  async #remove(images: readonly Image[], wantedBytes: number): Promise<number> {
    const { cri, log } = this.#options;
    let freed = 0;
    for (const { id, size, repoTags } of images) {
      if (freed >= wantedBytes) break;
      try {
        await cri.call('RemoveImage', { image: { image: id } });
        freed += size;
        log.info({ image: repoTags[0] ?? id, bytes: size }, 'removed an unused image');
      } catch (error) {
        log.warn({ image: id, error: messageOf(error) }, 'could not remove an unused image');
      }
    }
    return freed;
  }

  async collect(): Promise<void> {
    const { cri, clock, settings, warn } = this.#options;
    const { imageMinimumGCAge, imageMaximumGCAge } = settings;
    let removable = await this.#removable(imageMinimumGCAge);
    if (imageMaximumGCAge > 0) {
      const isOld = ({ id }: Image): boolean => {
        const { foundMs = 0, usedMs = 0 } = this.#known.get(id) ?? {};
        return elapsedMs(clock) - Math.max(foundMs, usedMs) > imageMaximumGCAge;
      };
      const old = removable.filter(isOld);
      await this.#remove(old, Infinity);
      removable = removable.filter((image) => !old.includes(image));
    }
    const { imageFilesystems } = await cri.call('ImageFsInfo', {});
    const disk = await fileSystemOf(imageFilesystems[0]?.fsId?.mountpoint ?? '', '');
    if (disk === undefined) return;
    const { capacityBytes = 0, availableBytes = 0 } = disk;
    const { imageGCHighThresholdPercent: high, imageGCLowThresholdPercent: low } = settings;
    const wanted = bytesToFree({ capacityBytes, availableBytes }, high, low);
    if (wanted === 0) return;
    const freed = await this.#remove(removable, wanted);
    if (freed >= wanted) return;
    const found = `Attempted to free ${wanted} bytes, but only found ${freed} bytes eligible to free.`;
    warn('FreeDiskSpaceFailed', `Failed to garbage collect required amount of images. ${found}`);
  }

  /** Removes every unused image, regardless of its age. Called under disk pressure. */
  async removeAllUnused(): Promise<void> {
    await this.#remove(await this.#removable(0), Infinity);
  }
}
