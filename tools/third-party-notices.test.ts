import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
// @ts-expect-error the build's scripts have no types
import { thirdPartyNotices } from './third-party-notices.mjs';

const root = mkdtempSync(join(tmpdir(), 'kuorum-notices-'));
t.teardown(() => rmSync(root, { recursive: true, force: true }));
writeFileSync(join(root, 'NOTICE'), 'Our notice\n');

/** Creates a fake package in node_modules, and returns the path of a file in it. */
function install(folder: string, license: unknown, files: Record<string, string> = {}): string {
  const path = join('node_modules', folder);
  const manifest = JSON.stringify({ name: folder.split('node_modules/').at(-1), version: '1.0.0', license });
  mkdirSync(join(root, path), { recursive: true });
  for (const [name, text] of Object.entries({ ...files, 'package.json': manifest }))
    writeFileSync(join(root, path, name), text);
  return join(path, 'lib', 'index.js');
}

void t.test('thirdPartyNotices has the licence and the NOTICE of each bundled package, once', async (t) => {
  const outer = install('outer', 'MIT', { 'license.md': 'Terms of outer\r\n', 'README.md': 'Usage' });
  const inner = install('outer/node_modules/@a/inner', '(Apache-2.0 AND ISC)', { LICENSE: 'Terms', NOTICE: 'Credit' });
  t.strictSame(thirdPartyNotices(root, ['cli/main.ts', outer, inner, outer]).split(/\n\n=+\n/), [
    'Our notice\n\nThe files in this folder contain these 2 packages.',
    '@a/inner 1.0.0 ((Apache-2.0 AND ISC))\n\nTerms\n\nCredit',
    'outer 1.0.0 (MIT)\n\nTerms of outer\n',
  ]);
});

void t.test('thirdPartyNotices refuses a package whose licence is unknown or missing', async (t) => {
  for (const license of ['GPL-3.0-only', 'MIT AND SSPL-1.0', 'SEE LICENSE IN x', '', undefined, { type: 'MIT' }]) {
    const file = install('other', license, { LICENSE: 'Terms' });
    t.throws(() => thirdPartyNotices(root, [file]), /^other 1\.0\.0 has the licence .*, unknown/);
  }
});
