import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { tarEnvironment } from '../../base/system/programs.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { ownProgram } from '../../base/own-program.ts';

const run = promisify(execFile);
/** Appended to build errors, whose own advice (run `npm ci` in the build folder) is useless: that folder is deleted. */
const ownFolderAdvice =
  'If the commit needs other packages, check it out in another folder, run `npm ci` there, and pass that folder to --mix-with';

/** Extracts a commit of this repository into `folder`, and links our node_modules there, so no network is needed. */
async function unpackCommit(commit: string, folder: string): Promise<void> {
  const checkout = dirname(dirname(ownProgram().file));
  if (!existsSync(join(checkout, '.git')))
    throw new Error('no such folder. To name a commit instead, run Kuorum from a git checkout');
  const archive = `${folder}.tar`;
  mkdirSync(folder, { recursive: true });
  try {
    await run('git', ['-C', checkout, 'archive', '--output', archive, '--end-of-options', commit]);
    await run('tar', ['-xf', resolve(archive)], { cwd: folder, env: tarEnvironment() });
  } finally {
    rmSync(archive, { force: true });
  }
  symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'));
}

/**
 * Returns the program file of another Kuorum version. `version` is either a folder (a package or a checkout) or a
 * commit. A commit is built in `buildDir`.
 */
export async function otherVersion(version: string, buildDir: string): Promise<string> {
  const folder = existsSync(version) ? resolve(version) : buildDir;
  try {
    if (folder === buildDir) await unpackCommit(version, folder);
    const command = ['kuorum.cjs', 'kuorum.mjs'].map((name) => join(folder, 'bin', name)).find(existsSync);
    if (command === undefined) throw new Error(`${folder} has no bin/kuorum.cjs`);
    // a checkout builds itself on its first run, so run a harmless command
    const env = { ...process.env, KUORUM_NO_BUILD: undefined };
    await run(process.execPath, [command, 'component', '--help'], { env }).catch((error: { stderr: string }) => {
      throw new Error(`${error.stderr.trim() || messageOf(error)}${folder === buildDir ? `\n${ownFolderAdvice}` : ''}`);
    });
    const bundle = join(folder, 'bin', 'run-bundle.cjs');
    return existsSync(bundle) ? bundle : command;
  } catch (error) {
    throw new UserError(`--mix-with ${version}: ${messageOf(error).trim()}`, 2, { cause: error });
  }
}
