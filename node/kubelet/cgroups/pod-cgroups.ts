import { existsSync } from 'node:fs';
import { mkdir, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import { podRequests } from '../../../api/pods/pod-resources.ts';
import { qosClassOf } from '../../../api/pods/qos-class.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { readEntriesOrEmpty, readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { outlastShortage } from '../../../base/system/shortage.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { limitFiles, podCgroupLimits, sharesOf, type CgroupLimits } from './cgroup-limits.ts';
import {
  podCgroupPath,
  podCgroupPathIn,
  podsCgroup,
  qosCgroupPath,
  qosClasses,
  systemdSliceOf,
} from './cgroup-names.ts';

/** The root folder of each cgroup controller's hierarchy. In cgroup v2, all controllers share one folder. */
export interface CgroupRoots {
  readonly isUnified: boolean;
  /** the folders of the available controllers, by name */
  readonly folders: ReadonlyMap<string, string>;
  /** all root folders under which a container runtime creates cgroups */
  readonly all: readonly string[];
}

export interface PodCgroupsOptions {
  readonly roots: CgroupRoots;
  readonly log: Log;
  /** with `systemd`, the kubelet only chooses slice names: systemd creates the cgroups, and no pod limits are set */
  readonly driver: 'cgroupfs' | 'systemd';
  /** the maximum number of processes per pod; -1 for no limit */
  readonly pidsMax: number;
  /** the limits of all pods together */
  readonly allPods: CgroupLimits;
  /** returns the pods that run here */
  readonly pods: () => readonly Pod[];
}

const controllers = ['cpu', 'memory', 'pids'] as const;

async function removeTree(folder: string): Promise<void> {
  for (const entry of await readEntriesOrEmpty(folder))
    if (entry.isDirectory()) await removeTree(join(folder, entry.name));
  await rmdir(folder).catch(undefinedIfMissing);
}

/** Creates a cgroup for each pod, as a child of the cgroup of the pod's QoS class, like Kubernetes' kubelet. */
export class PodCgroups {
  readonly #options: PodCgroupsOptions;
  #parentsReady: Promise<boolean> | undefined;
  /** the limits last written to each cgroup, as JSON, so that unchanged limits are not written again */
  readonly #limits = new Map<string, string>();

  constructor(options: PodCgroupsOptions) {
    this.#options = options;
  }

  /**
   * Creates the pod's cgroup or updates its limits. Resolves with the cgroup name to pass to the runtime, or '' if the
   * kubelet cannot create cgroups.
   */
  async prepare(pod: Pod): Promise<string> {
    const { driver, pidsMax } = this.#options;
    const path = podCgroupPath(pod);
    if (driver === 'systemd') return systemdSliceOf(path);
    this.#parentsReady ??= this.#prepareParents();
    if (!(await this.#parentsReady)) return '';
    await this.#set(path, podCgroupLimits(pod, pidsMax));
    await this.#shareAmongBurstable();
    return path;
  }

  /** Removes the cgroup of an ended pod. Rejects if the cgroup still contains a process. */
  async remove(uid: string): Promise<void> {
    const { roots, driver } = this.#options;
    if (driver === 'systemd') return;
    for (const path of qosClasses.map((qos) => podCgroupPathIn(qos, uid))) {
      for (const root of roots.all) await removeTree(join(root, path));
      this.#limits.delete(path);
    }
  }

  async #prepareParents(): Promise<boolean> {
    const { roots, allPods, log } = this.#options;
    if (roots.folders.size === 0) return false;
    try {
      await outlastShortage(async () => {
        await this.#set(podsCgroup, allPods);
        for (const qos of ['Burstable', 'BestEffort'] as const) await this.#set(qosCgroupPath(qos), {});
      });
      return true;
    } catch (error) {
      log.info(
        { error: messageOf(error) },
        'pods have no cgroups of their own here, so limits apply only to containers',
      );
      return false;
    }
  }

  /** Removes only the cgroups that have no processes, because pods may keep running after the kubelet has stopped. */
  async close(): Promise<void> {
    if (!(await this.#parentsReady)) return;
    const ownPods = [...this.#limits.keys()].filter((path) => path.includes('/pod'));
    for (const root of this.#options.roots.all) {
      for (const path of ownPods) await removeTree(join(root, path)).catch(() => {});
      for (const qos of [...qosClasses].reverse()) await rmdir(join(root, qosCgroupPath(qos))).catch(() => {});
    }
  }

  /** Sets the CPU shares of the Burstable cgroup to the sum of its unfinished pods' requests. */
  async #shareAmongBurstable(): Promise<void> {
    const burstable = this.#options.pods().filter((pod) => !isPodFinished(pod) && qosClassOf(pod) === 'Burstable');
    const millis = burstable.reduce((sum, pod) => sum + (podRequests(pod)['cpu'] ?? 0), 0);
    await this.#set(qosCgroupPath('Burstable'), { cpuShares: sharesOf(millis) });
  }

  async #set(path: string, limits: CgroupLimits): Promise<void> {
    const { roots, log } = this.#options;
    const wanted = JSON.stringify(limits);
    // check that the cgroup still exists, because the runtime removes it with a sandbox that has failed or ended
    const folders = controllers.flatMap((controller) => roots.folders.get(controller) ?? []);
    if (this.#limits.get(path) === wanted && folders.every((root) => existsSync(join(root, path)))) return;
    this.#limits.set(path, ''); // the limits are unknown until all files are written
    let isWritten = true;
    const files = limitFiles(limits, roots.isUnified);
    for (const controller of controllers) {
      const root = roots.folders.get(controller);
      if (root === undefined) continue;
      const folder = join(root, path);
      await mkdir(folder, { recursive: true });
      if (roots.isUnified) await this.#enable(controller, root, dirname(path));
      for (const [file, value] of files[controller]) {
        await writeFile(join(folder, file), value).catch((error: unknown) => {
          isWritten = false;
          log.info({ cgroup: path, file, value, error: messageOf(error) }, 'could not set a limit of a cgroup');
        });
      }
    }
    if (isWritten) this.#limits.set(path, wanted);
  }

  /** Enables a controller for the child cgroups of `path`. In cgroup v2, all ancestors must enable it first. */
  async #enable(controller: string, root: string, path: string): Promise<void> {
    if (path !== '/' && path !== '.') await this.#enable(controller, root, dirname(path));
    const file = join(root, path, 'cgroup.subtree_control');
    const enabled = await readTextOrEmpty(file);
    if (!enabled.split(/\s+/).includes(controller)) await writeFile(file, `+${controller}`).catch(() => {});
  }
}
