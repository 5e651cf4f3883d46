/** Builds common layers for test images: a shell, and programs copied from this machine with their libraries. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, copyFile, mkdir, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { findPeer } from '../../testing/peers.ts';

const run = promisify(execFile);
const busybox = '/bin/busybox';

async function copy(from: string, to: string, mode = 0o755): Promise<void> {
  await mkdir(dirname(to), { recursive: true });
  await copyFile(from, to);
  await chmod(to, mode);
}

/** Copies a statically linked program. */
export async function placeProgram(name: string, path: string, mode?: number): Promise<void> {
  const program = findPeer(name);
  if (program === undefined) throw new Error(`${name} is not installed: run npm run peers -- conformance`);
  await copy(program, path, mode);
}

/** Copies a program and the libraries that it loads. */
export async function placeWithLibraries(root: string, name: string, path: string): Promise<void> {
  const program = findPeer(name) ?? name;
  // also pass /bin/sh, so that ldd lists the dynamic loader. Even a program without libraries may need the loader
  const { stdout } = await run('ldd', [program, '/bin/sh']);
  const libraries = [...stdout.matchAll(/(\/\S+) \(0x/g)].map(([, found = '']) => found);
  // the loader needs its cache to find libraries outside the usual folders
  for (const file of [...libraries, ...['/etc/ld.so.cache'].filter(existsSync)]) await copy(file, join(root, file));
  await copy(program, join(root, path));
}

const users = ['root:x:0:0:root:/root:/bin/sh', 'user-defined-in-image:x:1000:1000::/home:/bin/sh'];
const groups = ['root:x:0:', 'user-defined-in-image:x:1000:', 'group-defined-in-image:x:50000:user-defined-in-image'];

/** Adds busybox with all its programs. */
export async function shellLayer(root: string): Promise<void> {
  for (const folder of ['bin', 'sbin', 'usr/bin', 'usr/sbin', 'usr/local/bin', 'etc', 'root', 'home', 'var', 'tmp']) {
    await mkdir(join(root, folder), { recursive: true });
  }
  await mkdir(join(root, 'var', 'tmp'));
  for (const folder of ['tmp', 'var/tmp']) await chmod(join(root, folder), 0o1777);
  await copyFile(busybox, join(root, 'bin', 'busybox'));
  const { stdout } = await run(busybox, ['--list-full']);
  const applets = stdout.split('\n').filter((path) => path !== '' && basename(path) !== 'busybox');
  // link each applet at its usual Linux path and also in /bin, as in the busybox image, because scripts use both
  for (const path of new Set([...applets, ...applets.map((applet) => `bin/${basename(applet)}`)])) {
    await symlink('/bin/busybox', join(root, path));
  }
  await writeFile(join(root, 'etc', 'passwd'), `${users.join('\n')}\n`);
  await writeFile(join(root, 'etc', 'group'), `${groups.join('\n')}\n`);
}
