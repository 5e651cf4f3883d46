import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { hexOf } from '../digest.ts';
import type { ImageContent } from '../image-content.ts';
import { ImageError } from '../image-error.ts';
import {
  choosePlatform,
  indexDepthMax,
  parseDescription,
  parseManifest,
  type Manifest,
  type Platform,
} from '../manifest.ts';
import { byDigest, nameOf, type ImageReference } from '../reference.ts';
import { userLogin } from './docker-login.ts';
import { download } from './download.ts';
import { hostsFor } from './hosts-file.ts';
import type { RegistryClient } from './registry-client.ts';
import { endpointsOf, type Endpoint, type PullAuth } from './settings.ts';

/** How many bytes of a layer to read at once. */
const readBytes = 1024 * 1024;

async function manifestFor(
  client: RegistryClient,
  first: Buffer,
  platform: Platform,
  label: string,
): Promise<Manifest> {
  let bytes = first;
  for (let depth = 0; depth <= indexDepthMax; depth++) {
    const parsed = parseManifest(bytes);
    if ('config' in parsed) return parsed;
    const [chosen] = choosePlatform(parsed.manifests, platform, label);
    if (chosen !== undefined) ({ bytes } = await client.manifest(chosen.digest));
  }
  throw new ImageError('invalid', `${label}: indexes are nested too deeply`);
}

export interface RegistryImage extends ImageContent {
  /** the sizes of the compressed layers, starting with the base layer */
  readonly layerBytes: readonly number[];
}

const namesOf = (reference: ImageReference, digest: string): string[] => [
  ...new Set([nameOf(reference), byDigest(reference, digest)]),
];

/**
 * Asks the registry for the image's current digest. If `storedConfig` finds an image with that digest, returns that
 * image without any download.
 */
export async function unchangedImage(
  client: RegistryClient,
  reference: ImageReference,
  storedConfig: (name: string) => Promise<Buffer | undefined>,
): Promise<ImageContent | undefined> {
  const digest = await client.digestOf(reference.digest ?? reference.tag ?? 'latest');
  const config = digest === undefined ? undefined : await storedConfig(byDigest(reference, digest));
  if (digest === undefined || config === undefined) return undefined;
  const label = nameOf(reference);
  const openLayer = () => Promise.reject(new ImageError('unavailable', `${label} was removed during its pull`));
  return { label, names: namesOf(reference, digest), config, openLayer };
}

/** Fetches an image's manifest and config. A layer is downloaded into `folder` only when the image store opens it. */
export async function imageOf(
  client: RegistryClient,
  reference: ImageReference,
  platform: Platform,
  folder: string,
  onBytes: (bytes: number) => void,
): Promise<RegistryImage> {
  const label = nameOf(reference);
  const { bytes, digest } = await client.manifest(reference.digest ?? reference.tag ?? 'latest');
  const manifest = await manifestFor(client, bytes, platform, label);
  const config = await client.document(manifest.config.digest);
  const { diffIds } = parseDescription(config);
  if (diffIds.length !== manifest.layers.length) {
    throw new ImageError(
      'invalid',
      `${label} has ${manifest.layers.length} layers, but its config lists ${diffIds.length}`,
    );
  }
  return {
    label,
    names: namesOf(reference, digest),
    config,
    layerBytes: manifest.layers.map(({ size }) => size),
    openLayer: async (index) => {
      const layer = manifest.layers[index];
      if (layer === undefined) throw new ImageError('invalid', `${label} has no layer ${index}`);
      // the file name contains both the diff id and the blob's digest, so that an image with a wrong diff id cannot use
      // another image's file
      const path = join(folder, `${hexOf(diffIds[index]).slice(0, 32)}-${hexOf(layer.digest).slice(0, 32)}`);
      await download(client, layer, path, onBytes);
      const file = await open(path, 'r');
      await rm(path, { force: true });
      return file.createReadStream({ highWaterMark: readBytes });
    },
  };
}

/** Returns the endpoints to try for an image. An endpoint that has no credentials gets the user's saved login. */
export async function endpointsFor(
  reference: ImageReference,
  folders: readonly string[],
  auth: PullAuth | undefined,
): Promise<Endpoint[]> {
  const given = Object.values(auth ?? {}).some(Boolean) ? auth : undefined;
  const endpoints = endpointsOf(reference, await hostsFor(reference.registry, folders), given);
  const found = endpoints.map(async (endpoint) => {
    if (endpoint.auth !== undefined) return [endpoint];
    const registry = endpoint.isMirror ? endpoint.base.host : reference.registry;
    const login = await userLogin(registry, reference.repository);
    if (login === undefined) return [endpoint];
    if (login.auth === undefined) return [{ ...endpoint, loginNote: login.note }];
    // also try without the login: it may have expired, and public images need none
    return [{ ...endpoint, auth: login.auth, loginNote: login.note }, endpoint];
  });
  return (await Promise.all(found)).flat();
}

/** Tries endpoints until one has the image. Errors of mirrors are ignored; the registry's own error is reported. */
export async function tryEndpoints<T>(
  endpoints: readonly Endpoint[],
  work: (endpoint: Endpoint) => Promise<T>,
): Promise<T> {
  const reasons = new Set<string>();
  const unavailable = new Set<string>();
  let refusal: ImageError | undefined;
  for (const endpoint of endpoints) {
    const id = `${endpoint.base.href} ${endpoint.isMirror}`; // a mirror can have the registry's own URL
    if (unavailable.has(id)) continue;
    try {
      return await work(endpoint);
    } catch (error) {
      if (!(error instanceof ImageError) || error.code === 'no-space') throw error;
      const { code, message } = error;
      if (code === 'unavailable') unavailable.add(id);
      if (endpoint.isMirror) continue;
      if (code === 'unauthorized' && endpoint.loginNote !== undefined) {
        refusal = new ImageError(code, `${message} (${endpoint.loginNote})`, { cause: error });
        continue;
      }
      // continue only if this endpoint is unavailable. The next may be the same registry over HTTPS instead of HTTP
      if (code !== 'unavailable') throw (code === 'unauthorized' ? refusal : undefined) ?? error;
      reasons.add(message);
    }
  }
  throw refusal ?? new ImageError('unavailable', [...reasons].join('; '));
}
