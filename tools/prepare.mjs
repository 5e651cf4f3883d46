// npm runs this after `npm ci`, also in the clone that it packs for `npm install git+…`, and before `npm pack`. The
// scripts that call it are `postprepare` and `prepack`, because npm warns users of a package that has `prepare` or
// `install`.
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

function hasBundler() {
  try {
    return createRequire(import.meta.url).resolve('esbuild') !== '';
  } catch {
    return false;
  }
}

const root = fileURLToPath(new URL('..', import.meta.url));

/** A fresh clone has none yet. */
function installBuildTools() {
  const npm = process.env.npm_execpath;
  const [program, first] = npm === undefined ? ['npm', []] : [process.execPath, [npm]];
  const flags = ['--no-global', '--ignore-scripts', '--include=dev', '--no-audit', '--no-fund'];
  execFileSync(program, [...first, 'ci', ...flags], { cwd: root, stdio: 'inherit' });
}

if (!hasBundler()) installBuildTools();
const { build } = await import('./build.mjs');
await build();
(await import('./rehearse.mjs')).rehearse();
