import { join } from 'node:path';
import { allContainers } from '../../../api/pods/containers.ts';
import type { Pod, Volume } from '../../../api/types/core-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import { isMadeOfObjects } from '../plan/mounted-volumes.ts';
import type { PodFiles } from '../pod-files.ts';
import { fileSystemOf, folderUsage, type FolderUsage } from './folder-usage.ts';
import type { ContainerStats, FsStats, PodStats, VolumeStats } from './summary-types.ts';
import { isExternal, volumePathOf } from '../volume-paths.ts';
import { isMounted } from '../volumes/memory-volume.ts';
import { claimNameOf } from '../../../api/pods/pod-references.ts';

export interface DiskStatsOptions {
  readonly files: PodFiles;
  readonly clock: Clock;
}

interface PodDisk {
  readonly readMs: number;
  readonly logs: ReadonlyMap<string, FolderUsage>;
  readonly volumes: readonly VolumeStats[];
}

/** How long measured sizes are cached (the same time as in Kubernetes), because walking folders is expensive. */
const keptMs = 60_000;

const isCounted = (volume: Volume): boolean => volume.emptyDir !== undefined || isMadeOfObjects(volume);

/** True for an emptyDir whose medium is not Memory. Only such volumes count toward the pod's disk usage. */
export const isLocalStorage = ({ emptyDir }: Volume): boolean => emptyDir !== undefined && emptyDir.medium !== 'Memory';

/** The disk usage of pods: logs and volumes. */
export class DiskStats {
  readonly #options: DiskStatsOptions;
  readonly #pods = new Map<string, PodDisk>();

  constructor(options: DiskStatsOptions) {
    this.#options = options;
  }

  async #volume(pod: Pod, volume: Volume, path: string, time: string): Promise<VolumeStats | undefined> {
    const claim = claimNameOf(pod, volume);
    const fileSystem = await fileSystemOf(path, time);
    if (fileSystem === undefined) return undefined;
    const named = {
      name: volume.name,
      ...(claim && { pvcRef: { name: claim, namespace: pod.metadata?.namespace ?? '' } }),
    };
    // a simulated pod's in-memory volume is an ordinary folder
    const isOwnFileSystem = isExternal(volume) || (volume.emptyDir?.medium === 'Memory' && (await isMounted(path)));
    if (isOwnFileSystem) return { ...fileSystem, ...named };
    const { bytes, files } = await folderUsage(path);
    return { ...fileSystem, usedBytes: bytes, inodesUsed: files, ...named };
  }

  async #read(pod: Pod): Promise<PodDisk> {
    const { files, clock } = this.#options;
    const { metadata, spec } = pod;
    const time = rfc3339(clock.nowMs());
    const logs = new Map<string, FolderUsage>();
    for (const { name } of allContainers(pod)) {
      logs.set(name, await folderUsage(join(files.logDir(pod), name)));
    }
    const volumes: VolumeStats[] = [];
    for (const volume of spec?.volumes ?? []) {
      const path = volumePathOf(files.podDir(metadata?.uid ?? ''), volume);
      if (path === undefined || !(isCounted(volume) || isExternal(volume))) continue;
      const found = await this.#volume(pod, volume, path, time);
      if (found) volumes.push(found);
    }
    return { readMs: clock.monotonicMs(), logs, volumes };
  }

  async #of(pod: Pod, maxAgeMs: number): Promise<PodDisk> {
    const uid = pod.metadata?.uid ?? '';
    const known = this.#pods.get(uid);
    if (known && this.#options.clock.monotonicMs() - known.readMs < maxAgeMs) return known;
    const disk = await this.#read(pod);
    // drop expired entries. Otherwise the entries of deleted pods would stay forever
    for (const [other, { readMs }] of this.#pods) if (disk.readMs - readMs >= keptMs) this.#pods.delete(other);
    this.#pods.set(uid, disk);
    return disk;
  }

  /** Adds the disk usage to a pod's stats. */
  async complete(stats: PodStats, pod: Pod, fileSystem: FsStats | undefined, maxAgeMs = keptMs): Promise<PodStats> {
    const { logs, volumes } = await this.#of(pod, maxAgeMs);
    const { usedBytes: _used, inodesUsed: _files, ...limits } = fileSystem ?? { time: stats.startTime };
    const containers = stats.containers.map((container): ContainerStats => {
      const log = logs.get(container.name);
      return {
        ...container,
        ...(container.rootfs && { rootfs: { ...limits, ...container.rootfs } }),
        ...(log && { logs: { ...limits, usedBytes: log.bytes, inodesUsed: log.files } }),
      };
    });
    const local = volumes.filter(({ name }) =>
      pod.spec?.volumes?.some((each) => each.name === name && isLocalStorage(each)),
    );
    const parts = [...containers.flatMap(({ rootfs, logs: log }) => [rootfs ?? [], log ?? []].flat()), ...local];
    const total = (field: 'usedBytes' | 'inodesUsed'): number =>
      parts.reduce((sum, part) => sum + (part[field] ?? 0), 0);
    return {
      ...stats,
      containers,
      ...(volumes.length > 0 && { volume: volumes }),
      'ephemeral-storage': { ...limits, usedBytes: total('usedBytes'), inodesUsed: total('inodesUsed') },
    };
  }
}
