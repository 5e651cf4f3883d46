import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';

/**
 * Creates a folder, and deletes it when the test ends. Unlike `t.testdir()`, it is outside the repository, and its path
 * is short enough for Unix sockets.
 */
export function temporaryFolder(t: Pick<Test, 'teardown'>): string {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-test-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true, maxRetries: 20 })); // processes may still be exiting
  return folder;
}
