import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../../base/clock.ts';
import { ImageError } from '../image-error.ts';
import { ImageStore } from '../image-store.ts';

/**
 * Tests run this as a separate process. Its arguments are an image store's folder, then archives to load or images to
 * pull (`127.0.0.1:…`). After each, it prints the result and how many layers, temporary files and leases remain.
 */
const [folder = '', ...archives] = process.argv.slice(2);
const store = await ImageStore.open(folder);
for (const archive of archives) {
  const isName = archive.startsWith('127.0.0.1:');
  const result = await (isName ? store.pull(archive) : store.load(archive)).then(
    () => 'loaded',
    (error: unknown) => (error instanceof ImageError ? error.code : String(error)),
  );
  // the store releases its last lease shortly after the load or pull returns
  for (let i = 0; i < 100 && (await readdir(join(folder, 'leases'))).length > 0; i++) await sleep(50);
  const left = await Promise.all(['layers', 'incoming', 'leases'].map((name) => readdir(join(folder, name))));
  process.stdout.write(`${[result, ...left.map((names) => names.length)].join(' ')}\n`);
}
