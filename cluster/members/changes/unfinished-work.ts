import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { maybeReadJson } from '../../../base/files/read-json.ts';
import { syncToDisk, writeWholeSync } from '../../../base/files/write-whole.ts';
import { readStateFile } from '../../state/config/machine-table.ts';
import type { Layout } from '../../state/layout/layout.ts';
import type { ReportProgress } from '../set-aside.ts';

/**
 * An in-progress change that affects all replicas, recorded in <data-dir>/unfinished.json. The command writes the file
 * before the first step and deletes it after the last. If the command is killed, the next one finishes the change.
 * A half-done change would leave the replicas in two different clusters. Steps are safe to repeat.
 */
export type Work =
  | { readonly kind: 'restore' }
  | { readonly kind: 'recover'; readonly replica: string; readonly highestTerm: number };

const fileOf = ({ dataDir }: Layout): string => join(dataDir, 'unfinished.json');

async function perform(layout: Layout, work: Work, say: ReportProgress): Promise<void> {
  // import these modules lazily, because both pull in all the code of the store
  if (work.kind === 'restore') (await import('./restored-stores.ts')).swapInRestoredStores(layout, say);
  else {
    const { continueAlone } = await import('./continue-alone.ts');
    await continueAlone(layout, work.replica, work.highestTerm, say);
  }
  rmSync(fileOf(layout), { force: true });
  syncToDisk(layout.dataDir);
}

export async function doWork(layout: Layout, work: Work, say: ReportProgress): Promise<void> {
  writeWholeSync(fileOf(layout), `${JSON.stringify(work)}\n`);
  await perform(layout, work, say);
}

export const unfinishedWork = (layout: Layout): Work | undefined => readStateFile<Work>(fileOf(layout));

/** Describes unfinished work for `kuorum status` and `kuorum doctor`, which must not fail on a damaged file. */
export function unfinishedText(layout: Layout): string | undefined {
  const kind = (maybeReadJson(fileOf(layout)) as Work | undefined)?.kind;
  return kind && `\`kuorum ${kind}\` has not finished. If it was interrupted, \`kuorum up\` finishes it`;
}

/** Finishes the work of a killed command. No other command may change the cluster meanwhile. */
export async function finishWork(layout: Layout, say: ReportProgress): Promise<void> {
  const work = unfinishedWork(layout);
  if (work === undefined) return;
  say(`finishing \`kuorum ${work.kind}\`, which was interrupted`);
  await perform(layout, work, say);
}
