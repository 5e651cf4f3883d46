import type { StoredImage } from '../images/image-store.ts';
import type { PullAuth } from '../images/registry/settings.ts';

/** The store of images that a runtime starts containers from. */
export interface Images {
  readonly folder: string;
  /** finds an image by name, digest or id */
  resolve(reference: string): Promise<StoredImage | undefined>;
  list(): Promise<readonly StoredImage[]>;
  remove(reference: string): Promise<void>;
  pull(reference: string, auth?: PullAuth): Promise<StoredImage>;
  /** Keeps an image's layers on disk until `release(owner)`, even if the image is removed before that. */
  use(owner: string, id: string): Promise<void>;
  release(owner: string): Promise<void>;
  usedBytes(): Promise<number>;
}
