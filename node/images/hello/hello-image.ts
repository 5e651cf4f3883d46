import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { Readable } from 'node:stream';
import { memoized } from '../../../base/memoized.ts';
import { digestOf } from '../digest.ts';
import type { ImageContent } from '../image-content.ts';
import { ImageError } from '../image-error.ts';
import { thisPlatform, type ImageConfig } from '../manifest.ts';
import { nameOf, type ImageReference } from '../reference.ts';
import { tarOf } from '../tar-archive.ts';
import { helloProgram } from './hello-program.ts';
import { helloPage } from './page.ts';

/** The registry name of built-in images. No such registry exists, and no request is ever sent to it. */
export const builtInRegistry = 'kuorum.dev';
export const helloName = `${builtInRegistry}/hello:latest`;
const program = '/hello.cjs';
const tagLabel = 'dev.kuorum.hello';

function layerFor(tag: string): Buffer {
  return tarOf(
    ...['bin/', 'dev/', 'etc/', 'proc/', 'sys/'].map((path) => ({ path })),
    { path: 'tmp/', mode: 0o1777 },
    { path: 'etc/passwd', content: 'root:x:0:0:root:/:/bin/sh\n' },
    { path: 'etc/group', content: 'root:x:0:\n' },
    { path: 'etc/nsswitch.conf', content: 'hosts: files dns\n' },
    { path: program.slice(1), content: helloProgram(helloPage(tag)) },
  );
}

interface BuiltInImage extends ImageContent {
  /** the digest of the image's config */
  readonly id: string;
}

const tagsMax = 100;
const helloOfTag = memoized(tagsMax, makeHello);

/** True for any tag of `kuorum.dev/hello`, the only image of the built-in registry. */
export const isHello = ({ registry, repository, digest }: ImageReference): boolean =>
  registry === builtInRegistry && repository === 'hello' && digest === undefined;

/**
 * Returns the hello image, whose web server shows the names of its pod, node and image. The image runs this machine's
 * Node.js, so nothing needs to be pulled. Any tag is accepted.
 */
export function helloImage(reference: ImageReference): BuiltInImage {
  const { repository, tag = 'latest' } = reference;
  if (!isHello(reference)) {
    const only = `${builtInRegistry}/hello`;
    throw new ImageError(
      'not-found',
      `${builtInRegistry}/${repository}: the only image of ${builtInRegistry} is ${only}`,
    );
  }
  return helloOfTag(tag);
}

function makeHello(tag: string): BuiltInImage {
  const label = nameOf({ registry: builtInRegistry, repository: 'hello', tag, digest: undefined });
  const layer = layerFor(tag);
  const config = { Env: [`HELLO_IMAGE=${label.replace(/:latest$/, '')}`], Labels: { [tagLabel]: tag } };
  const description = {
    ...thisPlatform(),
    config: { ...config, ExposedPorts: { '8080/tcp': {} } },
    rootfs: { type: 'layers', diff_ids: [digestOf(layer)] },
  };
  const openLayer = async (): Promise<Readable> => Readable.from([layer]);
  const bytes = Buffer.from(JSON.stringify(description));
  return { id: digestOf(bytes), label, names: [label], config: bytes, openLayer };
}

/** Completes the built-in image's config with this machine's Node.js and node name. Undefined for other images. */
export function builtInConfig(id: string, config: ImageConfig, nodeName = hostname()): ImageConfig | undefined {
  const tag = config.Labels?.[tagLabel];
  if (typeof tag !== 'string') return undefined;
  const own = helloOfTag(tag);
  // compare the id too: any image can set the label, but only the built-in image may use the host's Node.js files
  if (own.id !== id) return undefined;
  const path = `PATH=${dirname(process.execPath)}:/usr/local/bin:/usr/bin:/bin`;
  const environment = [...(config.Env ?? []), path, `NODE_NAME=${nodeName}`];
  return { ...config, Entrypoint: [process.execPath, program], Env: environment };
}
