import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Pod } from '../../../api/types/core-v1.ts';
import { isMissing, undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { mebibyte, readText } from '../../../base/files/read-text.ts';
import { ManifestError, staticPod } from './manifest.ts';

export interface ReadManifests {
  /** the pods by namespace and name */
  readonly pods: ReadonlyMap<string, Pod>;
  /** the path of each pod's manifest, by the same keys as `pods` */
  readonly files: ReadonlyMap<string, string>;
  /** why each invalid file, or the whole folder, was skipped, by path */
  readonly problems: ReadonlyMap<string, string>;
}

/** Lists a folder's files, or `path` itself if it is a file. Skips dotfiles, such as editors' temporary files. */
async function filesIn(path: string): Promise<string[]> {
  const found = await stat(path).catch(undefinedIfMissing);
  if (found === undefined) return [];
  if (!found.isDirectory()) return [path];
  const names = (await readdir(path)).filter((name) => !name.startsWith('.')).sort();
  const paths = names.map((name) => join(path, name));
  const stats = await Promise.all(paths.map((each) => stat(each).catch(() => undefined)));
  // keep a file that cannot be examined, so that reading it reports the error
  return paths.filter((each, i) => stats[i]?.isFile() ?? !isMissing(each));
}

/** The maximum size of a manifest, as in Kubernetes. */
const manifestBytesMax = 10 * mebibyte;

/** Reads a folder of manifests, or a single manifest file. An invalid file does not affect the others. */
export async function readManifests(path: string, nodeName: string): Promise<ReadManifests> {
  const pods = new Map<string, Pod>();
  const files = new Map<string, string>();
  const problems = new Map<string, string>();
  const listed = await filesIn(path).catch((error: Error) => void problems.set(path, error.message));
  for (const file of listed ?? []) {
    try {
      const pod = staticPod(readText(file, manifestBytesMax), file, nodeName);
      const key = `${pod.metadata?.namespace}/${pod.metadata?.name}`;
      if (pods.has(key)) throw new ManifestError(`another file has a pod of the same name, ${key}`);
      pods.set(key, pod);
      files.set(key, file);
    } catch (error) {
      problems.set(file, (error as Error).message);
    }
  }
  return { pods, files, problems };
}
