import type { Image } from '../../cri/types.ts';

export interface KnownImage {
  /** when the kubelet first saw the image */
  readonly foundMs: number;
  /** when a container last used it; 0 if none did since the kubelet's start */
  readonly usedMs: number;
}

export interface ImageRemovalInput {
  readonly images: readonly Image[];
  readonly known: ReadonlyMap<string, KnownImage>;
  /** the ids, tags and digests that containers use */
  readonly inUse: ReadonlySet<string>;
  readonly nowMs: number;
  readonly minimumAgeMs: number;
}

const namesOf = ({ id, repoTags, repoDigests }: Image): string[] => [id, ...repoTags, ...repoDigests];

export const isImageUsed = (image: Image, inUse: ReadonlySet<string>): boolean =>
  namesOf(image).some((name) => inUse.has(name));

/** Returns the images that can be removed, the least recently used first. */
export function removableImages({ images, known, inUse, nowMs, minimumAgeMs }: ImageRemovalInput): Image[] {
  const timesOf = ({ id }: Image): KnownImage => known.get(id) ?? { foundMs: nowMs, usedMs: 0 };
  return images
    .filter((image) => image.pinned !== true && !isImageUsed(image, inUse))
    .filter((image) => nowMs - timesOf(image).foundMs >= minimumAgeMs)
    .sort((a, b) => timesOf(a).usedMs - timesOf(b).usedMs || timesOf(a).foundMs - timesOf(b).foundMs);
}

export interface DiskUse {
  readonly capacityBytes: number;
  readonly availableBytes: number;
}

/**
 * If disk usage has reached `highPercent`, returns the bytes to free to get down to `lowPercent`. Otherwise returns 0.
 * A `highPercent` of 100 turns this off, even on a full disk.
 */
export function bytesToFree(
  { capacityBytes, availableBytes }: DiskUse,
  highPercent: number,
  lowPercent: number,
): number {
  if (capacityBytes <= 0 || highPercent === 100) return 0;
  const usedPercent = 100 - Math.floor((availableBytes * 100) / capacityBytes);
  if (usedPercent < highPercent) return 0;
  return Math.max(0, Math.ceil((capacityBytes * (100 - lowPercent)) / 100) - availableBytes);
}
