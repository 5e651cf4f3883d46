/** A command that writes a result at its end calls these checks first, so that a bad path does not lose its work. */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { UserError } from '../user-error.ts';
import { isSameFile } from './same-file.ts';

/** Throws unless files can be created in the folder. The folder may be missing if it can be created. */
export function checkWritableFolder(folder: string): void {
  const path = resolve(folder);
  try {
    accessSync(`${path}/`, constants.W_OK); // with the slash, a file gives ENOTDIR
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    checkWritableFolder(dirname(path));
  }
}

/** Throws unless the file can be overwritten or created, and is none of `inputs`. Inputs need not exist. */
export function checkWritableFile(file: string, inputs: readonly string[] = []): void {
  const path = resolve(file);
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isDirectory()) throw new UserError(`${path} is a folder. Use the path of a file`);
  if (stats?.isFile() && inputs.some((input) => existsSync(input) && isSameFile(input, path)))
    throw new UserError(`${path} is an input of this command, and would be overwritten. Use another path`);
  if (stats === undefined) checkWritableFolder(dirname(path));
  else accessSync(path, constants.W_OK);
}
