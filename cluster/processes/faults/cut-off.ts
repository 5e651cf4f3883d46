import { existsSync, mkdirSync, rmSync, watch, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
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
export function followCutOff(layout: Pick<Layout, 'runDir'>, replica: string, watchFolder = watch): () => boolean {
  setCutOff(layout, replica, false);
  let isCut = false;
  const folder = dirname(fileOf(layout, replica));
  try {
    watchFolder(folder, { persistent: false }, () => (isCut = isCutOff(layout, replica))).on('error', () => {});
  } catch {
    // other programs, such as editors, may have used up this user's inotify limits
    return () => isCutOff(layout, replica);
  }
  return () => isCut;
}
