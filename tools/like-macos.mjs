// `node tools/test.mjs --like-macos` finds tests that would fail on macOS. Tests and their Node.js child processes see
// macOS as the platform, a long temporary folder behind a symlink, and only the programs that macOS has. The kernel is
// still Linux.
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const require = createRequire(import.meta.url);

/** The programs that macOS ships, plus tools that a user would install. `tar` is omitted: macOS has no GNU tar. */
const programs = `awk base64 basename bash cat chmod cp curl cut date dirname du echo env false find git grep head
  hostname id kill ln ls lsof mkdir mkfifo mktemp mv openssl printf ps rm sed sh sleep sort sync tail touch tr true
  uname wc xargs yes etcdctl kubectl node npm npx`.split(/\s+/);

/** Returns the environment variables for tests. PATH and TMPDIR lie in a temporary folder that is deleted at exit. */
export function likeMacos() {
  const folder = mkdtempSync('/tmp/kuorum-macos-');
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  for (const name of programs) {
    const path = process.env.PATH.split(':')
      .map((each) => join(each, name))
      .find(existsSync);
    if (path !== undefined) symlinkSync(path, join(bin, name));
  }
  // imitates macOS' TMPDIR, /var/folders/xx/…/T: a path of the same length that resolves through a symlink
  const temporary = join(folder, 'T').padEnd(48, 'x');
  mkdirSync(`${temporary}-private`);
  symlinkSync(`${temporary}-private`, temporary);
  return {
    PATH: bin,
    KUORUM_PEERS: bin,
    TMPDIR: `${temporary}/`,
    NODE_OPTIONS: `--require ${JSON.stringify(require.resolve('./hide-linux.cjs'))}`,
    // packages with native code must still load their builds for Linux
    npm_config_platform: 'linux',
    ESBUILD_BINARY_PATH: require.resolve(`@esbuild/linux-${process.arch}/bin/esbuild`),
  };
}
