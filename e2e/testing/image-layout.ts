import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Maps each layer's name to a function that writes the layer's files into an empty folder. */
export type Layers = Readonly<Record<string, (root: string) => Promise<void>>>;

export interface Image<L extends Layers> {
  readonly names: readonly string[];
  readonly layers: readonly (keyof L & string)[];
  readonly config: Readonly<Record<string, unknown>>;
}

interface Blob {
  readonly digest: string;
  readonly size: number;
}

const layerType = 'application/vnd.oci.image.layer.v1.tar';
const configType = 'application/vnd.oci.image.config.v1+json';
const manifestType = 'application/vnd.oci.image.manifest.v1+json';
const path = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** An OCI image layout (github.com/opencontainers/image-spec, image-layout.md), written blob by blob. */
class Layout<L extends Layers> {
  readonly #folder: string;
  readonly #blobs: string;
  readonly #layers: L;
  readonly #made = new Map<string, Blob>();

  constructor(folder: string, layers: L) {
    this.#folder = folder;
    this.#blobs = join(folder, 'blobs', 'sha256');
    this.#layers = layers;
  }

  async #blob(value: unknown): Promise<Blob> {
    const bytes = Buffer.from(JSON.stringify(value));
    const hash = createHash('sha256').update(bytes).digest('hex');
    await writeFile(join(this.#blobs, hash), bytes);
    return { digest: `sha256:${hash}`, size: bytes.length };
  }

  async #layer(name: keyof L & string): Promise<Blob> {
    const known = this.#made.get(name);
    if (known !== undefined) return known;
    const root = join(this.#folder, '..', `layer-${name}`);
    await mkdir(root, { recursive: true });
    await this.#layers[name]?.(root);
    const tar = `${root}.tar`;
    await run('tar', ['--xattrs', '--xattrs-include=*', '-C', root, '-cf', tar, '.']); // xattrs hold file capabilities
    const bytes = await readFile(tar);
    const hash = createHash('sha256').update(bytes).digest('hex');
    await rename(tar, join(this.#blobs, hash));
    const made = { digest: `sha256:${hash}`, size: bytes.length };
    this.#made.set(name, made);
    return made;
  }

  /** Writes an image, and returns its descriptors for the index, one for each name. */
  async #image({ names, config, layers: wanted }: Image<L>): Promise<unknown[]> {
    const made: Blob[] = [];
    for (const name of wanted) made.push(await this.#layer(name));
    const described = await this.#blob({
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      os: 'linux',
      config: { Env: [`PATH=${path}`], ...config },
      rootfs: { type: 'layers', diff_ids: made.map(({ digest }) => digest) },
    });
    const manifest = await this.#blob({
      schemaVersion: 2,
      mediaType: manifestType,
      config: { mediaType: configType, ...described },
      layers: made.map((layer) => ({ mediaType: layerType, ...layer })),
    });
    return names.map((name) => ({
      mediaType: manifestType,
      ...manifest,
      annotations: { 'io.containerd.image.name': name },
    }));
  }

  async write(all: readonly Image<L>[]): Promise<void> {
    await mkdir(this.#blobs, { recursive: true });
    const manifests: unknown[] = [];
    for (const image of all) manifests.push(...(await this.#image(image)));
    await writeFile(join(this.#folder, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }));
    await writeFile(join(this.#folder, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }));
  }
}

/** Builds images in `folder`. Resolves with the path of their OCI layout, which `kuorum image load` accepts. */
export async function buildImages<L extends Layers>(
  folder: string,
  layers: L,
  images: readonly Image<L>[],
): Promise<string> {
  const layout = join(folder, 'layout');
  await new Layout(layout, layers).write(images);
  return layout;
}
