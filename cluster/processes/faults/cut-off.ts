import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { watchFolder } from '../../../base/files/watch-folder.ts';
import type { Layout } from '../../state/layout/layout.ts';

/** While this file exists, the replica gets no messages from the others, and they get none from it. */
const fileOf = ({ runDir }: Pick<Layout, 'runDir'>, replica: string): string => join(runDir, 'cut-off', replica);

export const isCutOff = (layout: Pick<Layout, 'runDir'>, replica: string): boolean =>
  existsSync(fileOf(layout, replica));

/** Disconnects a replica's store member from the other members, like a pulled cable, or reconnects it. */
export function setCutOff(layout: Pick<Layout, 'runDir'>, replica: string, isCut: boolean): void {
  const file = fileOf(layout, replica);
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  if (isCut) writeFileSync(file, '', { mode: 0o600 });
  else rmSync(file, { force: true });
}

/**
 * Returns a function that says whether this process' replica is cut off now. It first clears any earlier cut-off, so a
 * replica always starts connected.
 */
export function followCutOff(layout: Pick<Layout, 'runDir'>, replica: string): () => boolean {
  setCutOff(layout, replica, false);
  let isCut = false;
  const folder = dirname(fileOf(layout, replica));
  watchFolder(folder, () => (isCut = isCutOff(layout, replica)), { persistent: false });
  return () => isCut;
}
