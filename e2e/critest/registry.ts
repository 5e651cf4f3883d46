import type { ServerResponse } from 'node:http';
import { digestOf } from '../../node/images/digest.ts';
import { ociManifest, type MadeImage } from '../../node/images/testing/images.ts';
import { startRegistry, type TestRegistry } from '../../node/images/testing/registry.ts';

/** Starts a registry on loopback that stands in for the public registries. `images` are keyed by repository and tag. */
export async function registryOf(images: ReadonlyMap<string, MadeImage>): Promise<TestRegistry> {
  const registry = await startRegistry();
  for (const [name, image] of images) registry.putImage(name, image);
  const answer = (response: ServerResponse, manifest: Buffer): true => {
    const headers = { 'content-type': ociManifest, 'docker-content-digest': digestOf(manifest) };
    response.writeHead(200, headers).end(manifest);
    return true;
  };
  // look up manifests by repository and tag, because repositories may use the same tag for different images
  registry.intercept = (request, response) => {
    const [, repository = '', tag = ''] = /^\/v2\/(.+)\/manifests\/([^/?]+)/.exec(request.url ?? '') ?? [];
    const image = images.get(`${repository}:${tag}`);
    return image !== undefined && answer(response, image.manifest);
  };
  return registry;
}
