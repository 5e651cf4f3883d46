import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { yamlText } from '../../../base/text/yaml-text.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import type { Layout } from './layout.ts';
import type { SchedulerFile } from '../../../controllers/scheduler/configuration/scheduler-file.ts';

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
