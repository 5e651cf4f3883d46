/** Saves the host paths of a pod's volumes, because a restarted kubelet does not remount those of running pods. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isPodFinished } from '../../api/pods/pod-phase.ts';
import { claimNameOf } from '../../api/pods/pod-references.ts';
import type { Pod, Volume } from '../../api/types/core-v1.ts';
import { maybeReadJson } from '../../base/files/read-json.ts';
import { writeWhole } from '../../base/files/write-whole.ts';
import { isObject } from '../../base/json-object.ts';

const pathsFile = 'volume-paths.json';

/** Returns the folder of an emptyDir, configMap, secret, downwardAPI or projected volume. */
export const volumeFolderOf = (podDir: string, name: string): string => join(podDir, 'volumes', name);

/** True for claims and CSI volumes, whose paths are known only after mounting. */
export const isExternal = ({ csi, persistentVolumeClaim, ephemeral }: Volume): boolean =>
  (csi ?? persistentVolumeClaim ?? ephemeral) !== undefined;

export async function saveVolumePaths(podDir: string, paths: ReadonlyMap<string, string>): Promise<void> {
  await mkdir(podDir, { recursive: true });
  await writeWhole(join(podDir, pathsFile), JSON.stringify(Object.fromEntries(paths)), { isDurable: false });
}

/** Returns undefined for an external volume that was not mounted. */
export function volumePathOf(podDir: string, volume: Volume): string | undefined {
  if (!isExternal(volume)) return volumeFolderOf(podDir, volume.name);
  const saved = maybeReadJson(join(podDir, pathsFile));
  const path = isObject(saved) ? saved[volume.name] : undefined;
  return typeof path === 'string' ? path : undefined;
}

export interface NodePods {
  readonly pods: () => readonly Pod[];
  readonly files: { podDir(uid: string): string };
}

/** True if another pod that has not finished has mounted this claim of `pod`. */
export function isMountedByOthers(pod: Pod, claimName: string, { pods, files }: NodePods): boolean {
  return pods().some((other) => {
    const { namespace, uid = '' } = other.metadata ?? {};
    if (uid === pod.metadata?.uid || namespace !== pod.metadata?.namespace || isPodFinished(other)) return false;
    return other.spec?.volumes?.some(
      (volume) => claimNameOf(other, volume) === claimName && volumePathOf(files.podDir(uid), volume) !== undefined,
    );
  });
}
