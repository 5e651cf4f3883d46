import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PodIds } from '../bundle/pod-ids.ts';
import { runProgram } from '../run-program.ts';

export type PodNamespace = 'network' | 'ipc';

/** The script creates the user namespace first, so it owns the other namespaces and the pod's root can manage them. */
const script = readFileSync(new URL('./make-user-namespace.sh', import.meta.url), 'utf8');

/**
 * Creates the pod's namespaces and the user namespace that owns them. Each is kept alive by a bind mount on a file in
 * `folder`. The shell script `prepare` runs inside the new namespaces.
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
