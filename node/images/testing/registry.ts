import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { digestOf } from '../digest.ts';
import { ociIndex, ociManifest, type MadeImage } from './images.ts';

export interface TestRegistry {
  /** `127.0.0.1:12345` */
  readonly host: string;
  /** a line per request, such as `GET /v2/app/manifests/latest`, followed by its Authorization header, if any */
  readonly requests: string[];
  /** Called before the registry answers a request. Return true if the hook has answered it instead. */
  intercept: (request: IncomingMessage, response: ServerResponse) => boolean;
  /** stores a manifest under a tag or digest, in every repository */
  put(reference: string, manifest: Buffer): void;
  putImage(reference: string, image: MadeImage): void;
  readonly blobs: Map<string, Buffer>;
  close(): Promise<void>;
}

/** A registry on loopback that keeps everything in memory and serves the requests of a pull. */
export async function startRegistry(tls?: { readonly cert: string; readonly key: string }): Promise<TestRegistry> {
  const manifests = new Map<string, Buffer>();
  const blobs = new Map<string, Buffer>();
  const requests: string[] = [];
  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    const path = (request.url ?? '').replace(/\?.*$/, '');
    const { authorization, range } = request.headers;
    requests.push([request.method, path, authorization].filter((part) => part !== undefined).join(' '));
    if (registry.intercept(request, response)) return;
    const [, kind = '', reference = ''] = /\/(manifests|blobs)\/(.+)$/.exec(path) ?? [];
    const bytes = (kind === 'manifests' ? manifests : blobs).get(reference);
    if (bytes === undefined) {
      response.writeHead(404).end('{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}');
    } else if (kind === 'manifests') {
      const type = bytes.includes('"manifests"') ? ociIndex : ociManifest;
      response.writeHead(200, { 'content-type': type, 'docker-content-digest': digestOf(bytes) }).end(bytes);
    } else {
      const from = Number(/^bytes=(\d+)-$/.exec(range ?? '')?.[1] ?? 0);
      const part = { 'content-range': `bytes ${from}-${bytes.length - 1}/${bytes.length}` };
      response.writeHead(from > 0 ? 206 : 200, from > 0 ? part : {}).end(bytes.subarray(from));
    }
  };
  const server = tls === undefined ? createServer(answer) : createSecureServer(tls, answer);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const put = (reference: string, manifest: Buffer): void => {
    manifests.set(reference, manifest).set(digestOf(manifest), manifest);
  };
  const registry: TestRegistry = {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    intercept: () => false,
    put,
    putImage(reference, image) {
      put(reference, image.manifest);
      for (const [digest, bytes] of image.blobs) blobs.set(digest, bytes);
    },
    blobs,
    async close() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
  return registry;
}
