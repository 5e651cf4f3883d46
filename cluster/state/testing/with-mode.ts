import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';

const otherUser = 54_321;

/** Creates a temporary folder that every user can enter. */
export function openFolder(t: Test): string {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-mode-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  chmodSync(folder, 0o755);
  return folder;
}

/** Runs `work` while `folder` has this mode. Root runs it as another user, because modes do not restrict root. */
export function withMode<T>(folder: string, mode: number, work: () => T): T {
  const isRoot = process.geteuid?.() === 0;
  chmodSync(folder, mode);
  if (isRoot) process.seteuid?.(otherUser);
  try {
    return work();
  } finally {
    if (isRoot) process.seteuid?.(0);
    chmodSync(folder, 0o755);
  }
}
