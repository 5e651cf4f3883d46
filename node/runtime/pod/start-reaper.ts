import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import type { Cgroups } from '../oci/cgroups.ts';
import { shiftOwners } from '../oci/shift-owners.ts';
import type { OciCommands } from '../oci/oci-runtime.ts';
import { emptyContainer } from '../oci/empty-container.ts';
import { reaperProgram } from '../oci/reaper.ts';
import type { inUserNamespace } from '../bundle/pod-ids.ts';

interface ReaperOptions {
  readonly id: string;
  readonly folder: string;
  readonly cgroup: string;
  /** the pod's user namespace, if it has one */
  readonly users?: ReturnType<typeof inUserNamespace>;
}

/**
 * Starts the init process of a pod whose containers share a PID namespace. It runs as the OCI container `id`, and ends
 * when that container is removed.
 */
export async function startReaper(
  commands: OciCommands,
  cgroups: Cgroups,
  { id, folder, cgroup, users }: ReaperOptions,
): Promise<number> {
  const bundle = join(folder, 'reaper');
  const root = join(bundle, 'rootfs');
  // the OCI runtime requires these mount points to exist
  for (const name of ['proc', 'dev']) await mkdir(join(root, name), { recursive: true });
  await writeFile(join(root, 'reaper'), reaperProgram(process.arch));
  await chmod(join(root, 'reaper'), 0o555);
  if (users) await shiftOwners(root, users.ids);
  const plain = emptyContainer(root, '/reaper', cgroups.ociPath(`${cgroup}/${id}`));
  const namespaces = [...(users ? [users.namespace] : []), ...plain.linux.namespaces];
  const config = { ...plain, linux: { ...plain.linux, namespaces, ...users?.mappings } };
  await writeFile(join(bundle, 'config.json'), JSON.stringify(config));
  await commands.startDetached(id, bundle);
  return Number(await readFile(join(bundle, 'pid'), 'utf8'));
}

export const isReaperThere = async (pid: number): Promise<boolean> =>
  (await readTextOrEmpty(`/proc/${pid}/cmdline`)).startsWith('/reaper');
