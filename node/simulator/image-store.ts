import { createHash } from 'node:crypto';
import { splitImageName } from '../../base/text/image-name.ts';
import type { Image } from '../cri/types.ts';

/** The made-up size that is reported for every image. The embedded runtime stores no image data. */
const imageSizeBytes = 1_000_000;

/** Returns containerd's form of a name: `nginx` → `docker.io/library/nginx:latest`. A digest is kept. */
export function normalizedReference(reference: string): string {
  const [named = '', digest] = reference.split('@');
  const { registry, repository } = splitImageName(withoutTag(named));
  const tag = hasTag(named) ? named.slice(named.lastIndexOf(':')) : ':latest';
  return `${registry}/${repository}${digest === undefined ? tag : `@${digest}`}`;
}

const hasTag = (path: string): boolean => path.lastIndexOf(':') > path.lastIndexOf('/');
const withoutTag = (path: string): string => (hasTag(path) ? path.slice(0, path.lastIndexOf(':')) : path);
const sha256 = (text: string): string => `sha256:${createHash('sha256').update(text).digest('hex')}`;

/** The "pulled" images: names with invented, stable digests. */
export class ImageStore {
  readonly #images = new Map<string, Image>();

  /** Finds an image by its name, digest or id. */
  get(reference: string): Image | undefined {
    if (reference.startsWith('sha256:')) return [...this.#images.values()].find((image) => image.id === reference);
    return this.#images.get(normalizedReference(reference));
  }

  add(reference: string): Image {
    const name = normalizedReference(reference);
    const [path = '', digest] = name.split('@');
    const image = {
      id: sha256(`config of ${name}`),
      repoTags: digest === undefined ? [path] : [],
      repoDigests: [`${withoutTag(path)}@${digest ?? sha256(name)}`],
      size: imageSizeBytes,
      pinned: false,
    };
    this.#images.set(name, image);
    return image;
  }

  remove(reference: string): void {
    const image = this.get(reference);
    for (const [name, { id }] of this.#images) if (id === image?.id) this.#images.delete(name);
  }

  list(): Image[] {
    return [...this.#images.values()];
  }

  names(): string[] {
    return [...this.#images.keys()];
  }
}
