import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { yamlText } from '../../../base/text/yaml-text.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { readSchedulerConfiguration } from '../../../controllers/scheduler/configuration/scheduler-configuration.ts';
import type { Layout } from './layout.ts';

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

const copyIn = ({ dataDir }: Layout): string => join(dataDir, 'scheduler-config.yaml');

/** Copies the `schedulerConfig` file to the data folder, so that later edits to it cannot break a replica's start. */
export function keepSchedulerFile(layout: Layout): void {
  const { schedulerConfig } = layout.config;
  if (schedulerConfig === '') rmSync(copyIn(layout), { force: true });
  else writeWholeSync(copyIn(layout), readFileSync(schedulerConfig));
}

/** Returns the scheduler configuration that was copied at the cluster's last start. */
export const schedulerFileOf = (layout: Layout): SchedulerFile | undefined =>
  existsSync(copyIn(layout))
    ? { text: yamlText(readFileSync(copyIn(layout))), folder: dirname(layout.config.schedulerConfig) }
    : undefined;
