import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { messageOf } from '../../../base/message-of.ts';
import { ociRuntimePaths, programPaths } from '../../../base/system/programs.ts';
import { newId } from '../../cri/record-ids.ts';
import { hasReaperProgram, reaperProgram } from './reaper.ts';
import { emptyContainer } from './empty-container.ts';
import { Cgroups } from './cgroups.ts';
import { OciCommands, type OciRuntime } from './oci-runtime.ts';

const run = promisify(execFile);

/** On cgroup v1, runc comes first, because no other runtime lets us detect OOM kills there. */
const candidatesFor = (cgroups: Cgroups): string[] =>
  cgroups.areThere && !cgroups.isUnified ? ['runc', 'crun'].flatMap(programPaths) : ociRuntimePaths();

/** Runs a test container and removes it. Throws the OCI runtime's error if the container cannot start. */
async function tryOut(runtime: OciRuntime, cgroups: Cgroups): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-try-'));
  const id = `kuorum-try-${newId().slice(0, 12)}`;
  const commands = new OciCommands(runtime, join(folder, 'state'), cgroups.areThere);
  try {
    const root = join(folder, 'rootfs');
    for (const name of ['proc', 'dev']) await mkdir(join(root, name), { recursive: true });
    // if we have no test program for this architecture, the container is only created and not started
    const canStart = hasReaperProgram(process.arch);
    await writeFile(join(root, 'program'), canStart ? reaperProgram(process.arch) : '', { mode: 0o755 });
    const config = emptyContainer(root, '/program', cgroups.ociPath(`/${id}`));
    await writeFile(join(folder, 'config.json'), JSON.stringify(config));
    await (canStart ? commands.startDetached(id, folder) : commands.create(id, folder));
  } finally {
    await commands.remove(id).catch(() => {}); // a failed removal must not hide the container's start error
    await cgroups.removeEmpty(`/${id}`);
    await rm(folder, { recursive: true, force: true });
  }
}

/** Tries the machine's OCI runtimes, and returns the first that works. If none does, throws with the reasons. */
export async function findOciRuntime(): Promise<OciRuntime> {
  const cgroups = await Cgroups.ofMachine();
  const refused: string[] = [];
  for (const path of candidatesFor(cgroups)) {
    try {
      const { stdout } = await run(path, ['--version']);
      const name = path.slice(path.lastIndexOf('/') + 1);
      const runtime = { name, path, version: /version (\S+)/.exec(stdout)?.[1] ?? 'unknown' };
      await tryOut(runtime, cgroups);
      return runtime;
    } catch (error) {
      refused.push(`${path}: ${messageOf(error)}`);
    }
  }
  throw new Error(refused.length > 0 ? refused.join('; ') : 'neither crun nor runc is installed');
}
