import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { yamlText } from '../../../base/text/yaml-text.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { readSchedulerConfiguration } from './scheduler-configuration.ts';

/** A KubeSchedulerConfiguration. Threads get it as text, because plugin objects cannot be passed between threads. */
export interface SchedulerFile {
  readonly text: string;
  /** the base folder for the file's relative paths */
  readonly folder: string;
}

/** The cluster sets these fields itself, so the user's KubeSchedulerConfiguration must not contain them. */
const clusterOwnedFields = ['clientConnection', 'leaderElection'];

/** Reads and checks a file. Error messages mention `setting`, the key or flag that names the file. */
export function readSchedulerFile(path: string, setting: string): SchedulerFile {
  try {
    const file = { text: yamlText(readFileSync(path)), folder: dirname(path) };
    const { given } = readSchedulerConfiguration(file.text, file.folder);
    const refused = given.filter((name) => clusterOwnedFields.includes(name));
    if (refused.length > 0) throw new Error(`the cluster itself sets ${refused.join(', ')}; remove that from the file`);
    return file;
  } catch (error) {
    throw new UserError(`${setting}: ${path}: ${messageOf(error)}`, 1, { cause: error });
  }
}
