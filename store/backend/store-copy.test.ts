import { join } from 'node:path';
import t from 'tap';
import { readStoreCopy } from './store-copy.ts';

void t.test('an error names the store in place of its copy, whatever characters the path has', async (t) => {
  const names = ['plain', '$&', '$$', "$'"];
  const folder = t.testdir(Object.fromEntries(names.map((name) => [name, { current: {} }])));
  for (const name of names) {
    // `current` must be a file, so copying it fails with a message that has both paths
    const path = join(folder, name, 'current');
    const message = await readStoreCopy(join(folder, name), async () => '').catch((error: Error) => error.message);
    t.ok(message.endsWith(`'${path}' -> '${path}'`), message);
  }
});
