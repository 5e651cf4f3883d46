import { join } from 'node:path';
import type { ImageContent } from './image-content.ts';
import { asImageError } from './image-error.ts';
import { parseDescription, type Platform } from './manifest.ts';
import { ProgressReport } from './pull-progress.ts';
import type { ImageReference } from './reference.ts';
import { noteAnswer } from './registry/last-answer.ts';
import { endpointsFor, tryEndpoints, imageOf, unchangedImage, type RegistryImage } from './registry/pull.ts';
import { RegistryClient } from './registry/registry-client.ts';
import type { PullAuth } from './registry/settings.ts';

export interface PullTarget<Stored> {
  /** the folder of the image store */
  readonly folder: string;
  readonly platform: Platform;
  readonly hostsFolders: readonly string[];
  hasLayer(diffId: string): Promise<boolean>;
  /** Returns the config of the image with this name, if the store has the complete image. */
  configOf(this: void, name: string): Promise<Buffer | undefined>;
  /** Adds the image to the store, and downloads the layers that the store lacks. */
  add(image: ImageContent): Promise<Stored>;
}

async function missingBytes({ config, layerBytes }: RegistryImage, target: PullTarget<unknown>): Promise<number> {
  const sizes = parseDescription(config).diffIds.map(async (diffId, i) =>
    (await target.hasLayer(diffId)) ? 0 : (layerBytes[i] ?? 0),
  );
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

/** Adds an image from a registry to a store. */
export async function pullImage<Stored>(
  reference: ImageReference,
  auth: PullAuth | undefined,
  target: PullTarget<Stored>,
): Promise<Stored> {
  const { folder, platform, hostsFolders } = target;
  return tryEndpoints(await endpointsFor(reference, hostsFolders, auth), async (endpoint) => {
    const client = new RegistryClient(endpoint, reference.repository, () => noteAnswer(folder));
    let report: ProgressReport | undefined;
    const onBytes = (bytes: number): void => report?.add(bytes);
    try {
      const unchanged = await unchangedImage(client, reference, target.configOf);
      if (unchanged !== undefined) return await target.add(unchanged);
      const image = await imageOf(client, reference, platform, join(folder, 'incoming'), onBytes);
      report = new ProgressReport(folder, image.label, await missingBytes(image, target));
      return await target.add(image);
    } catch (error) {
      throw asImageError(error, folder);
    } finally {
      await report?.end();
      await client.close();
    }
  });
}
