import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { linkPackages } from './other-version.ts';

void t.test('linkPackages names the packages that the checkout lacks, and links once it has them', async (t) => {
  const checkout = mkdtempSync(join(tmpdir(), 'kuorum-version-'));
  t.teardown(() => rmSync(checkout, { recursive: true }));
  const commit = join(checkout, 'commit');
  const install = (name: string) => mkdirSync(join(checkout, 'node_modules', name), { recursive: true });
  mkdirSync(commit);
  const manifest = { dependencies: { a: '1' }, devDependencies: { b: '1', '@scope/c': '1' } };
  writeFileSync(join(commit, 'package.json'), JSON.stringify(manifest));
  install('b');
  t.throws(() => linkPackages(checkout, commit), /needs: a, @scope\/c\. Check it out in another folder/);
  install('a');
  install('@scope/c');
  linkPackages(checkout, commit);
  t.ok(existsSync(join(commit, 'node_modules', '@scope/c')));
});
