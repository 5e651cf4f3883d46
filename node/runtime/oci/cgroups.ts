import { readFile, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import type { OciResources } from '../bundle/spec.ts';
import {
  type CgroupMounts,
  type CgroupPlace,
  cgroupMountsIn,
  findCgroupParent,
  ownCgroupIn,
} from '../../../base/system/cgroup-mounts.ts';
import { type Quantity, type Reading, readCgroup } from './cgroup-reading.ts';

const limited = ['cpu', 'cpuset', 'memory'] as const;

/**
 * With cgroup v2 the container runs in a child cgroup of this name.
 * That way the parent keeps the OOM kill count after the OCI runtime has removed the exited container's cgroup.
 */
const leaf = '/run';

/**
 * Reads and removes the containers' cgroups, which the OCI runtime creates. Paths are relative to the base cgroup below
 * which Kuorum may create cgroups.
 */
export class Cgroups {
  readonly #mounts: CgroupMounts;
  readonly #place: CgroupPlace;

  private constructor(mounts: CgroupMounts, place: CgroupPlace) {
    this.#mounts = mounts;
    this.#place = place;
  }

  static async ofMachine(): Promise<Cgroups> {
    const mounts = cgroupMountsIn(await readFile('/proc/self/mountinfo', 'utf8'));
    const ownPath = ownCgroupIn(await readTextOrEmpty('/proc/self/cgroup'));
    return new Cgroups(mounts, await findCgroupParent(mounts, ownPath));
  }

  /** False if this process cannot make cgroups. Limits are then not enforced, and usage is read per process. */
  get areThere(): boolean {
    return this.#place.base !== undefined;
  }

  get isUnified(): boolean {
    return this.#mounts.controllers.size === 0;
  }

  /** Returns `cgroupsPath` for the OCI configuration of a container whose cgroup is `path`. */
  ociPath(path: string): string | undefined {
    const { base } = this.#place;
    return base === undefined ? undefined : `${base}${path}${this.isUnified ? leaf : ''}`;
  }

  /** Returns the requested limits that this machine can enforce (`held`), and the names of the others (`missing`). */
  heldLimits(resources: OciResources): { readonly held: OciResources; readonly missing: readonly string[] } {
    const has = (controller: string): boolean => this.#place.controllers.has(controller);
    const missing = limited.filter((name) => !has(name));
    const { cpu = {}, memory = {}, unified = {}, ...more } = resources;
    const { cpus, mems, ...shares } = cpu;
    const sets = { ...(cpus && { cpus }), ...(mems && { mems }) };
    // only a CPU quota counts as a requested limit: every container has CPU shares, which are only a weight
    const asked = { cpu: shares.quota ? { quota: shares.quota } : {}, cpuset: sets, memory };
    const heldUnified = Object.fromEntries(Object.entries(unified).filter(([name]) => has(name.split('.')[0] ?? '')));
    return {
      held: {
        ...more,
        cpu: { ...(has('cpu') && shares), ...(has('cpuset') && sets) },
        memory: has('memory') ? memory : {},
        ...(this.isUnified && Object.keys(heldUnified).length > 0 && { unified: heldUnified }),
      },
      missing: missing.filter((name) => Object.keys(asked[name]).length > 0),
    };
  }

  /** Reads the kernel's counters for this cgroup and those below it. */
  read<Q extends Quantity>(path: string, ...quantities: readonly Q[]): Reading<Q> {
    const { controllers, unified = '/nowhere' } = this.#mounts;
    const below = (mount: string): string => join(mount, this.#place.base ?? '', path);
    const folderOf = (controller: string): string | undefined => {
      const mount = controllers.get(controller);
      return mount === undefined ? undefined : below(mount);
    };
    return readCgroup(quantities, folderOf, below(unified));
  }

  /** How often the kernel has killed a process of this cgroup because its memory was used up. */
  oomKills(path: string): number {
    return this.read(path, 'oomKills').oomKills;
  }

  /** Removes the cgroup at `path` from each hierarchy in which it is empty. */
  async removeEmpty(path: string): Promise<void> {
    if (this.isUnified && !path.endsWith(leaf)) await this.removeEmpty(`${path}${leaf}`);
    const { controllers, unified } = this.#mounts;
    const mounts = new Set([...controllers.values(), ...(unified === undefined ? [] : [unified])]);
    for (const mount of this.areThere ? mounts : []) {
      await rmdir(join(mount, this.#place.base ?? '', path)).catch((error: unknown) => {
        const { code = '' } = error as NodeJS.ErrnoException;
        if (!['ENOENT', 'EBUSY', 'ENOTEMPTY', 'EROFS'].includes(code)) throw error;
      });
    }
  }
}
