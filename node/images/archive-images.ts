import type { ArchiveFiles } from './archive-files.ts';
import { digestOf, hexOf } from './digest.ts';
import type { ImageContent } from './image-content.ts';
import { ImageError } from './image-error.ts';
import { choosePlatform, decodeDocument, indexDepthMax, parseDocument, parseManifest } from './manifest.ts';
import type { Descriptor, Manifest, Platform } from './manifest.ts';
import { byDigest, nameOf, parseReference } from './reference.ts';

const blobPath = (digest: string): string => `blobs/sha256/${hexOf(digest)}`;

async function readBlob(files: ArchiveFiles, digest: string): Promise<Buffer | undefined> {
  const bytes = await files.read(blobPath(digest));
  if (bytes !== undefined && digestOf(bytes) !== digest)
    throw new ImageError('invalid', `the archive's blob ${digest} does not match its digest`);
  return bytes;
}

interface Found {
  readonly manifest: Manifest;
  readonly config: Buffer;
}

/**
 * Returns the image for `platform` that the descriptor points to. Undefined if the archive lacks the image, which is
 * not an error: an index may list images that the archive does not contain.
 */
async function findImage(
  files: ArchiveFiles,
  { digest }: Descriptor,
  platform: Platform,
  label: string,
  depth = 0,
): Promise<Found | undefined> {
  const bytes = await readBlob(files, digest);
  if (bytes === undefined) return undefined;
  const parsed = parseManifest(bytes);
  if ('config' in parsed) {
    const config = await readBlob(files, parsed.config.digest);
    return config === undefined ? undefined : { manifest: parsed, config };
  }
  if (depth >= indexDepthMax) throw new ImageError('invalid', `${label}: indexes are nested too deeply`);
  for (const candidate of choosePlatform(parsed.manifests, platform, label)) {
    const found = await findImage(files, candidate, platform, label, depth + 1);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns the image name from the descriptor's annotations. If they have only a tag, returns `baseName:tag`. */
function nameIn({ annotations }: Descriptor, baseName: string): string | undefined {
  const full = annotations?.['io.containerd.image.name'];
  const name = full ?? annotations?.['org.opencontainers.image.ref.name'];
  if (name === undefined || name === '') return undefined;
  try {
    return nameOf(parseReference(full !== undefined || /[/:]/.test(name) ? name : `${baseName.toLowerCase()}:${name}`));
  } catch {
    // an invalid name is ignored, so the image loads without one
    return undefined;
  }
}

interface DockerImage {
  readonly Config: string;
  readonly RepoTags?: readonly string[];
  readonly Layers: readonly string[];
}

/** Reads `manifest.json` of `docker save`. */
async function dockerImages(files: ArchiveFiles): Promise<readonly DockerImage[] | undefined> {
  const bytes = await files.read('manifest.json');
  if (bytes === undefined) return undefined;
  const shape = { '[]': { Config: 'string', RepoTags: { '[]': 'string' }, Layers: { '[]': 'string' } } } as const;
  const images = decodeDocument(parseDocument(bytes, 'manifest.json'), shape, 'manifest.json in the archive');
  const isImage = <T extends Partial<DockerImage>>(image: T): image is T & DockerImage =>
    image.Config !== undefined && image.Layers !== undefined;
  if (images.every(isImage)) return images;
  throw new ImageError('invalid', 'malformed manifest.json in the archive');
}

const tagsOf = ({ RepoTags }: DockerImage): string[] => (RepoTags ?? []).map((tag) => nameOf(parseReference(tag)));

async function imagesOfDocker(files: ArchiveFiles, images: readonly DockerImage[]): Promise<ImageContent[]> {
  return Promise.all(
    images.map(async (image) => {
      const config = await files.read(image.Config);
      if (config === undefined) throw new ImageError('invalid', `the archive lacks ${image.Config}`);
      const names = tagsOf(image);
      const label = names[0] ?? 'the image';
      return { label, names, config, openLayer: (index: number) => files.open(image.Layers[index] ?? '') };
    }),
  );
}

/** Groups descriptors by image. Descriptors with the same name are the platform variants of one image. */
const byName = (manifests: readonly Descriptor[], baseName: string): Map<string, Descriptor[]> =>
  Map.groupBy(manifests, (each) => nameIn(each, baseName) ?? (each.platform === undefined ? each.digest : ''));

async function imagesOfLayout(files: ArchiveFiles, index: Buffer, platform: Platform): Promise<ImageContent[]> {
  const parsed = parseManifest(index);
  if (!('manifests' in parsed)) throw new ImageError('invalid', 'the index.json of the archive lists no images');
  const tags = new Map<string, readonly string[]>();
  for (const image of (await dockerImages(files)) ?? []) tags.set(image.Config.split('/').pop() ?? '', tagsOf(image));
  const images: ImageContent[] = [];
  const baseName = files.fileName.replace(/(\.(tar|tgz|gz|zst|oci))+$/, '');
  for (const [key, descriptors] of byName(parsed.manifests, baseName)) {
    const name = key.includes('/') ? key : undefined;
    const label = name ?? baseName;
    let image: ImageContent | undefined;
    for (const descriptor of choosePlatform(descriptors, platform, label)) {
      const found = await findImage(files, descriptor, platform, label);
      if (found === undefined) continue;
      const { manifest, config } = found;
      const named = new Set([
        ...(name === undefined ? [] : [name]),
        ...(tags.get(hexOf(manifest.config.digest)) ?? []),
      ]);
      const names = [...named, ...new Set([...named].map((one) => byDigest(parseReference(one), descriptor.digest)))];
      image = { label, names, config, openLayer: (i) => files.open(blobPath(manifest.layers[i]?.digest ?? '')) };
      break;
    }
    if (image === undefined) {
      throw new ImageError(
        'not-found',
        `the archive lists ${label}, but lacks its content for ${platform.os}/${platform.architecture}`,
      );
    }
    images.push(image);
  }
  return images;
}

/** Returns all images of an archive: an OCI layout, or the older format of `docker save`. */
export async function imagesIn(files: ArchiveFiles, platform: Platform): Promise<ImageContent[]> {
  const index = await files.read('index.json');
  if (index !== undefined) return imagesOfLayout(files, index, platform);
  const images = await dockerImages(files);
  if (images !== undefined) return imagesOfDocker(files, images);
  throw new ImageError(
    'invalid',
    `${files.fileName} is not an image archive: it has neither an index.json nor a manifest.json`,
  );
}
