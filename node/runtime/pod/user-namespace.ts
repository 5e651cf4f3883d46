import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PodIds } from '../bundle/pod-ids.ts';
import { runProgram } from '../run-program.ts';

export type PodNamespace = 'network' | 'ipc';

/** The script creates the user namespace first, so that it owns the other ones and the pod's root can change them. */
const script = readFileSync(new URL('./make-user-namespace.sh', import.meta.url), 'utf8');

/**
 * Makes the pod's namespaces, each held by a file in `folder`, and the user namespace that owns them.
 * The script `prepare` runs in them.
 */
export async function makeOwnedNamespaces(
  folder: string,
  { first, count }: PodIds,
  own: readonly PodNamespace[],
  prepare: string,
  sysctls: readonly string[],
): Promise<void> {
  for (const name of ['user', ...own]) await writeFile(join(folder, name), '', { mode: 0o400 });
  await runProgram(['sh', '-c', script, 'sh', `${first}`, `${count}`, own.join(' '), prepare, ...sysctls], {
    cwd: folder,
  });
}
