import { decodeShape, mistypedFields, type Decoded, type Shape } from '../../base/json-shape.ts';
import { messageOf } from '../../base/message-of.ts';
import { isObject } from '../../base/json-object.ts';
import { lookupTable } from '../../base/lookup-table.ts';
import { isDigest } from './digest.ts';
import { ImageError } from './image-error.ts';

/** Refers to content by its digest (OCI image-spec, descriptor.md). */
export interface Descriptor {
  readonly mediaType?: string;
  readonly digest: string;
  readonly size: number;
  readonly platform?: Platform;
  readonly annotations?: Readonly<Record<string, string>>;
}

export interface Platform {
  readonly os: string;
  readonly architecture: string;
  readonly variant?: string;
}

export interface Manifest {
  readonly config: Descriptor;
  /** the base layer first */
  readonly layers: readonly Descriptor[];
}

/** How containers of the image run (OCI image-spec, config.md). */
export interface ImageConfig {
  readonly User?: string;
  readonly Env?: readonly string[];
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly WorkingDir?: string;
  readonly StopSignal?: string;
  readonly Volumes?: Readonly<Record<string, object>>;
  readonly ExposedPorts?: Readonly<Record<string, object>>;
  readonly Labels?: Readonly<Record<string, string>>;
}

export interface ImageDescription {
  readonly platform: Platform;
  readonly config: ImageConfig;
  /** digests of the uncompressed layers, the base layer first */
  readonly diffIds: readonly string[];
}

/** The maximum size of a manifest, index or image config. Registries refuse larger manifests, too. */
export const documentBytesMax = 4 * 1024 * 1024;
const layersMax = 500;
/** How deeply indexes may be nested. */
export const indexDepthMax = 3;

const invalid = (message: string): ImageError => new ImageError('invalid', message);

const strings = { '[]': 'string' } as const;
const platformShape = { os: 'string', architecture: 'string', variant: 'string' } as const;
const descriptorShape = { mediaType: 'string', platform: platformShape, annotations: { '*': 'string' } } as const;
const configShape = {
  User: 'string',
  Env: strings,
  Entrypoint: strings,
  Cmd: strings,
  WorkingDir: 'string',
  StopSignal: 'string',
  Volumes: { '*': {} },
  ExposedPorts: { '*': {} },
  Labels: { '*': 'string' },
} as const;
const descriptionShape = { ...platformShape, config: configShape };

/** Like `decodeShape`, but throws an ImageError. */
export function decodeDocument<const S extends Shape>(value: unknown, shape: S, what: string): Decoded<S> {
  try {
    return decodeShape(value, shape);
  } catch (error) {
    throw new ImageError('invalid', `malformed ${what}: ${messageOf(error)}`, { cause: error });
  }
}

export function parseDocument(bytes: Buffer, what: string): unknown {
  try {
    return JSON.parse(bytes.toString('utf8'));
  } catch (error) {
    throw new ImageError('invalid', `${what} is not JSON`, { cause: error });
  }
}

function descriptor(value: unknown): Descriptor {
  const { digest, size } = isObject(value) ? value : {};
  if (typeof digest !== 'string' || !isDigest(digest))
    throw invalid('the manifest has a descriptor without a sha256 digest');
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0)
    throw invalid(`the manifest gives no size for ${digest}`);
  const { platform, ...rest } = decodeDocument(value, descriptorShape, `descriptor of ${digest}`);
  return { ...rest, digest, size, ...(platform && { platform: { os: '', architecture: '', ...platform } }) };
}

/** An index or manifest list has `manifests`; an image has `config` and `layers`. */
export function parseManifest(bytes: Buffer): Manifest | { readonly manifests: readonly Descriptor[] } {
  const value = parseDocument(bytes, 'the manifest');
  if (!isObject(value)) throw invalid('the manifest is not an object');
  if (Array.isArray(value['manifests'])) return { manifests: value['manifests'].map(descriptor) };
  if (value['schemaVersion'] === 1)
    throw invalid('the image has a manifest of version 1, which Docker replaced in 2017: push it again');
  if (!Array.isArray(value['layers']) || value['layers'].length > layersMax)
    throw invalid('the manifest does not describe an image');
  return { config: descriptor(value['config']), layers: value['layers'].map(descriptor) };
}

const architectures: Readonly<Record<string, string>> = {
  x64: 'amd64',
  ia32: '386',
  ppc64: 'ppc64le',
  mipsel: 'mipsle',
};

/** Returns the image platform for this machine. Its OS is always Linux, because containers run only on Linux. */
export const thisPlatform = (): Platform => ({
  os: 'linux',
  architecture: architectures[process.arch] ?? process.arch,
});

const platformText = ({ os, architecture, variant }: Platform): string =>
  [os, architecture, variant].filter((part) => part !== undefined && part !== '').join('/');

/** Some build tools write the kernel's names of architectures, and containerd accepts them. */
const aliases = lookupTable({ x86_64: 'amd64', 'x86-64': 'amd64', aarch64: 'arm64', i386: '386' });

const isSame = ({ os, architecture }: Platform, wanted: Platform): boolean =>
  os === wanted.os && (aliases[architecture] ?? architecture) === wanted.architecture;
/** False for attestations, which an index lists as images with the architecture `unknown`. */
const isOfImage = ({ platform }: Descriptor): boolean => platform === undefined || platform.architecture !== 'unknown';

/**
 * Returns the images of an index that can run on this platform, the best first.
 * If there is none, throws an error that lists the available platforms.
 */
export function choosePlatform(manifests: readonly Descriptor[], wanted: Platform, image: string): Descriptor[] {
  const images = manifests.filter(isOfImage);
  const exact = images.filter(({ platform }) => platform !== undefined && isSame(platform, wanted));
  const variant = ({ platform }: Descriptor): number => Number(platform?.variant?.slice(1) ?? 0) || 0;
  // prefer the lowest variant on amd64, because those above v1 need instructions that this CPU may lack.
  // On other architectures, prefer the highest, up to v8, which every 64-bit ARM CPU supports
  const direction = wanted.architecture === 'amd64' ? 1 : -1;
  exact.sort((a, b) => direction * (variant(a) - variant(b)));
  const suitable = [
    ...exact.filter((one) => variant(one) <= 8),
    ...images.filter(({ platform }) => platform === undefined),
  ];
  if (suitable.length > 0) return suitable;
  const present = [
    ...new Set(images.map(({ platform }) => (platform === undefined ? 'unknown' : platformText(platform)))),
  ];
  const others = present.length === 0 ? 'it has none at all' : `it has ${present.slice(0, 20).join(', ')}`;
  throw new ImageError('no-platform', `${image} has no image for ${platformText(wanted)}: ${others}`);
}

/**
 * Throws if a field has the wrong type, except for a stored image. Earlier releases stored such images, and the store
 * must still list and remove them.
 */
export function parseDescription(bytes: Buffer, { isStored = false } = {}): ImageDescription {
  const value = parseDocument(bytes, 'the image config');
  const rootfs = isObject(value) ? value['rootfs'] : undefined;
  const diffIds = isObject(rootfs) ? rootfs['diff_ids'] : undefined;
  if (!isObject(value) || !Array.isArray(diffIds) || !diffIds.every((id) => typeof id === 'string' && isDigest(id))) {
    throw invalid('not a container image: its config lists no layers');
  }
  const isTolerated = isStored && mistypedFields(value, descriptionShape).length > 0;
  const { os, architecture, variant, config } = isTolerated
    ? value
    : decodeDocument(value, descriptionShape, 'image config');
  const text = (field: unknown, otherwise: string): string =>
    typeof field === 'string' && field !== '' ? field : otherwise;
  return {
    platform: {
      os: text(os, 'linux'),
      architecture: text(architecture, thisPlatform().architecture),
      ...(typeof variant === 'string' && variant !== '' && { variant }),
    },
    config: isObject(config) ? config : {},
    diffIds: diffIds as string[],
  };
}

/** Throws if the image is for another platform, as containerd does. */
export function requirePlatform({ platform }: ImageDescription, wanted: Platform, image: string): void {
  if (isSame(platform, wanted)) return;
  throw new ImageError('no-platform', `${image} is for ${platformText(platform)}, not for ${platformText(wanted)}`);
}
