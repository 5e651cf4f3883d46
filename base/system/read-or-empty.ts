/**
 * Reads files and folders that may be absent or unreadable, such as those of an ended process in /proc. These functions
 * reject if descriptors or memory are short, because the content is then unknown, not empty.
 */
import type { Dirent } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { undefinedUnlessShortage } from './shortage.ts';

export const readTextOrEmpty = async (path: string): Promise<string> =>
  (await readFile(path, 'utf8').catch(undefinedUnlessShortage)) ?? '';

export const readNamesOrEmpty = async (folder: string): Promise<string[]> =>
  (await readdir(folder).catch(undefinedUnlessShortage)) ?? [];

export const readEntriesOrEmpty = async (folder: string): Promise<Dirent[]> =>
  (await readdir(folder, { withFileTypes: true }).catch(undefinedUnlessShortage)) ?? [];
