/** Copies images to the other machines of a cluster. Only multi-machine clusters load this module. */
import { execFile } from 'node:child_process';
import { createWriteStream, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { withTemporaryFolder } from '../../base/files/with-temporary-folder.ts';
import { print } from '../../base/print.ts';
import { tarEnvironment } from '../../base/system/programs.ts';
import type { Layout } from '../../cluster/files.ts';
import { forgetArchives, shareArchive } from '../../cluster/machines/machines.ts';
import type { NamedImage } from '../../node/images/image-records.ts';
import type { ImageSource } from './image-source.ts';

const namesOf = (images: readonly NamedImage[]): string[] =>
  images.flatMap(({ id, names }) => (names.length > 0 ? names : [id]));

async function asFile({ content, done }: ImageSource, file: string): Promise<string> {
  if (typeof content !== 'string') await Promise.all([done, pipeline(content, createWriteStream(file))]);
  else if (statSync(content, { throwIfNoEntry: false })?.isDirectory() !== true) return content;
  else await promisify(execFile)('tar', ['-chf', resolve(file), '.'], { cwd: content, env: tarEnvironment() });
  return file;
}

/** Loads the images of `source` on this machine with `load`, and then on the other machines of these clusters. */
export async function loadAndShare(
  clusters: readonly Layout[],
  source: ImageSource,
  load: (source: ImageSource) => Promise<NamedImage[]>,
): Promise<void> {
  await withTemporaryFolder(join(clusters[0]!.runDir, 'image-'), async (folder) => {
    // keep the name of a folder, because images that have only a tag are named after it
    const name = typeof source.content === 'string' ? basename(source.content) : 'image';
    const file = await asFile(source, join(folder, `${name}.tar`));
    const names = namesOf(await load({ content: file, name: source.name }));
    for (const layout of clusters)
      for (const line of await shareArchive(layout, file, names, source.name)) print(`  ${line}`);
  });
}

/** Stops offering these images to machines that join the clusters later. */
export function stopSharing(clusters: readonly Layout[], images: readonly NamedImage[]): void {
  for (const layout of clusters) forgetArchives(layout, namesOf(images));
}
