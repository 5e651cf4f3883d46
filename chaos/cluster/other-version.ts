import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { UserError, messageOf } from '../../base/user-error.ts';
import { ownProgram } from '../../cluster/process.ts';

const run = promisify(execFile);

/** Puts a commit of this checkout into `folder`. It uses this checkout's packages, so it needs no network. */
async function unpackCommit(commit: string, folder: string): Promise<void> {
  const checkout = dirname(dirname(ownProgram().file));
  if (!existsSync(join(checkout, '.git')))
    throw new Error('it is not a folder, and commits need a git checkout of Kuorum');
  const archive = `${folder}.tar`;
  mkdirSync(folder, { recursive: true });
  try {
    await run('git', ['-C', checkout, 'archive', '--output', archive, '--end-of-options', commit]);
    await run('tar', ['-xf', archive, '-C', folder]);
  } finally {
    rmSync(archive, { force: true });
  }
  linkPackages(checkout, folder);
}

/** Lets `folder` use the packages of `checkout`. Throws if it needs others. */
export function linkPackages(checkout: string, folder: string): void {
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Record<string, object>;
  const needed = Object.keys({ ...manifest['dependencies'], ...manifest['devDependencies'] });
  const missing = needed.filter((name) => !existsSync(join(checkout, 'node_modules', name)));
  if (missing.length > 0) {
    const cure = 'Check it out in another folder, run `npm ci` there, and name that folder';
    throw new Error(`this checkout lacks packages that the commit needs: ${missing.join(', ')}. ${cure}`);
  }
  symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'));
}

/**
 * Returns the program file of another Kuorum version. `version` is the folder of a package or checkout, or a commit,
 * which is built in `buildDir`.
 */
export async function otherVersion(version: string, buildDir: string): Promise<string> {
  const folder = existsSync(version) ? resolve(version) : buildDir;
  try {
    if (folder === buildDir) await unpackCommit(version, folder);
    const command = ['kuorum.cjs', 'kuorum.mjs'].map((name) => join(folder, 'bin', name)).find(existsSync);
    if (command === undefined) throw new Error(`${folder} has no bin/kuorum.cjs`);
    // a checkout builds itself at its first command
    const env = { ...process.env, KUORUM_NO_BUILD: undefined };
    await run(process.execPath, [command, 'component', '--help'], { env });
    const bundle = join(folder, 'bin', 'run-bundle.cjs');
    return existsSync(bundle) ? bundle : command;
  } catch (error) {
    throw new UserError(`--mix-with ${version}: ${messageOf(error).trim()}`, 2, { cause: error });
  }
}
