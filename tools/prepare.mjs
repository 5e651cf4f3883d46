// Builds the package. npm runs this after `npm ci`, before `npm pack`, and in a temporary clone during
// `npm install git+…`. It is hooked to `postprepare` and `prepack`, because a `prepare` or `install` script would make
// npm show a warning to the package's users.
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

/** Installs the dev dependencies, which a fresh clone lacks. */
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
