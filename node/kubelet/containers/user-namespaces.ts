import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { namespaceMode, type IdMapping, type UserNamespace } from '../../cri/types.ts';
import { shiftOwners } from '../../runtime/oci/shift-owners.ts';
import { ownIds } from '../../../base/system/id-ranges.ts';
import { howToGetIds, idsPerPod, podRanges, type ExistingIds } from '../../runtime/pod/pod-users.ts';
import { isMadeOfObjects } from '../plan/mounted-volumes.ts';
import { volumeFolderOf } from '../volume-paths.ts';

/** The file in a pod's folder that records its id range. Kubernetes' kubelet uses the same name. */
const fileName = 'userns';

const mappingTo = (hostId: number): IdMapping => ({ hostId, containerId: 0, length: idsPerPod });

interface Mappings {
  readonly uidMappings: readonly IdMapping[];
  readonly gidMappings: readonly IdMapping[];
}

/**
 * Allocates ranges of the host's user ids for pods with `hostUsers: false`, so that a pod's root has no privileges on
 * the host or in other pods. The pod's folder records the range, and deleting the folder releases it.
 */
export class UserNamespaces {
  readonly #podsDir: string;
  readonly #podsMax: number;
  readonly #changesOwners: boolean;
  readonly #existingIds: () => Promise<ExistingIds>;

  /** `changesOwners` is true if the runtime chowns the files in a pod's volumes instead of using id-mapped mounts. */
  constructor(podsDir: string, podsMax: number, changesOwners = false, existingIds = ownIds) {
    this.#podsDir = podsDir;
    this.#podsMax = podsMax;
    this.#changesOwners = changesOwners;
    this.#existingIds = existingIds;
  }

  /** Returns the pod's range, and allocates it at the first call. Throws if all ranges are in use. */
  async of(uid: string): Promise<UserNamespace> {
    const ids = await this.#existingIds();
    const hostId = this.#hostIdOf(uid) ?? this.#allocate(uid, ids);
    const mapping = mappingTo(hostId);
    return { mode: namespaceMode.pod, uids: [mapping], gids: [mapping] };
  }

  /** Resolves with '' if there are enough ids for a pod's user namespace, or else with advice on getting more. */
  async missing(): Promise<string> {
    const ids = await this.#existingIds();
    return podRanges(ids, 1).length > 0 ? '' : howToGetIds(ids);
  }

  /**
   * Changes the owner of new files in the pod's volumes from the host's root to the pod's own id range. Our runtime
   * does that when a container starts; this method covers files that are written later. Other runtimes use id-mapped
   * mounts, so they need no change of owner.
   */
  async giveFiles({ metadata, spec }: Pod): Promise<void> {
    const uid = metadata?.uid ?? '';
    const hostId = this.#changesOwners && spec?.hostUsers === false ? this.#hostIdOf(uid) : undefined;
    if (hostId === undefined) return;
    for (const { name } of spec?.volumes?.filter(isMadeOfObjects) ?? []) {
      await shiftOwners(volumeFolderOf(join(this.#podsDir, uid), name), { first: hostId, count: idsPerPod });
    }
  }

  #allocate(uid: string, ids: ExistingIds): number {
    const taken = new Set(this.#pods().map((pod) => this.#hostIdOf(pod)));
    const ranges = podRanges(ids, this.#podsMax);
    const hostId = ranges.find((first) => !taken.has(first));
    if (hostId === undefined) {
      const advice = ranges.length < this.#podsMax ? `: ${howToGetIds(ids)}` : '';
      throw new Error(`could not find an empty slot to allocate a user namespace${advice}`);
    }
    this.#write(uid, hostId);
    return hostId;
  }

  #write(uid: string, hostId: number): void {
    const mapping = mappingTo(hostId);
    const content: Mappings = { uidMappings: [mapping], gidMappings: [mapping] };
    const path = this.#fileOf(uid);
    mkdirSync(join(path, '..'), { recursive: true });
    writeWholeSync(path, JSON.stringify(content));
  }

  #hostIdOf(uid: string): number | undefined {
    try {
      return (JSON.parse(readFileSync(this.#fileOf(uid), 'utf8')) as Mappings).uidMappings[0]?.hostId;
    } catch (error) {
      if (!(error instanceof SyntaxError)) return undefinedIfMissing(error);
      throw new Error(`${this.#fileOf(uid)} is damaged. Delete the pod with the uid ${uid}`, { cause: error });
    }
  }

  #fileOf(uid: string): string {
    return join(this.#podsDir, uid, fileName);
  }

  #pods(): string[] {
    try {
      return readdirSync(this.#podsDir);
    } catch (error) {
      return undefinedIfMissing(error) ?? [];
    }
  }
}
