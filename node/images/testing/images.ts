import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { digestOf } from '../digest.ts';
import { thisPlatform, type ImageConfig, type Platform } from '../manifest.ts';
import { tarOf, type ArchiveEntry } from './archives.ts';

export interface MadeImage {
  readonly config: Buffer;
  readonly layers: readonly Buffer[];
  readonly manifest: Buffer;
  /** all blobs, by digest */
  readonly blobs: ReadonlyMap<string, Buffer>;
}

export const ociManifest = 'application/vnd.oci.image.manifest.v1+json';
export const ociIndex = 'application/vnd.oci.image.index.v1+json';

/** Builds an image from a list of files per layer. For a string entry, the string is both the path and the content. */
export function makeImage(
  layers: readonly (readonly (string | ArchiveEntry)[])[],
  {
    config = {},
    platform = thisPlatform(),
    pack = gzipSync,
  }: { config?: ImageConfig; platform?: Platform; pack?: (bytes: Buffer) => Buffer } = {},
): MadeImage {
  const archives = layers.map((entries) =>
    tarOf(
      ...entries.map((entry) =>
        typeof entry === 'string' ? { path: entry, content: entry.endsWith('/') ? '' : entry } : entry,
      ),
    ),
  );
  const packed = archives.map((archive) => pack(archive));
  const described = Buffer.from(
    JSON.stringify({ ...platform, config, rootfs: { type: 'layers', diff_ids: archives.map(digestOf) } }),
  );
  const descriptor = (bytes: Buffer, mediaType: string): object => ({
    mediaType,
    digest: digestOf(bytes),
    size: bytes.length,
  });
  const manifest = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      mediaType: ociManifest,
      config: descriptor(described, 'application/vnd.oci.image.config.v1+json'),
      layers: packed.map((bytes) => descriptor(bytes, 'application/vnd.oci.image.layer.v1.tar+gzip')),
    }),
  );
  const blobs = new Map([described, manifest, ...packed].map((bytes) => [digestOf(bytes), bytes]));
  return { config: described, layers: packed, manifest, blobs };
}

/** Returns the descriptor by which an OCI image index refers to the image. */
export const pointerTo = ({ manifest }: MadeImage, more: object = {}): object => ({
  mediaType: ociManifest,
  digest: digestOf(manifest),
  size: manifest.length,
  ...more,
});

export const indexOf = (manifests: readonly object[]): Buffer =>
  Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: ociIndex, manifests }));

export const named = (name: string): object => ({ annotations: { 'io.containerd.image.name': name } });

/** Writes an OCI image layout. */
export async function writeLayout(
  folder: string,
  manifests: readonly object[],
  images: readonly MadeImage[],
  more: readonly Buffer[] = [],
): Promise<void> {
  const blobs = join(folder, 'blobs', 'sha256');
  await mkdir(blobs, { recursive: true });
  const all = new Map([
    ...images.flatMap((image) => [...image.blobs]),
    ...more.map((bytes) => [digestOf(bytes), bytes] as const),
  ]);
  for (const [digest, bytes] of all) await writeFile(join(blobs, digest.slice('sha256:'.length)), bytes);
  await writeFile(join(folder, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}');
  await writeFile(join(folder, 'index.json'), indexOf(manifests));
}
