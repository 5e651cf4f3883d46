import { execFile } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { isManifestName, objectsIn, objectsOf, type ManifestObject } from '../api/codec/manifest-objects.ts';
import { UserError, messageOf } from '../base/user-error.ts';
import { readText } from '../base/files/read-text.ts';
import type { KubeObject } from '../client/types.ts';
import type { Manifest } from './types.ts';

export interface FoundObject {
  readonly object: KubeObject & ManifestObject & { readonly metadata: { readonly name: string } };
  /** a prefix for error messages, such as `deploy/web.yaml: `; '' if the caller passed an object */
  readonly source: string;
}

const kustomizationNames = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];
const builders = [
  ['kustomize', 'build'],
  ['kubectl', 'kustomize'],
] as const;
const bytesMax = 256 * 1024 * 1024;

/** Returns the manifests that the user's kustomize or kubectl builds from the folder. */
async function buildKustomization(folder: string): Promise<string> {
  for (const [program, verb] of builders) {
    try {
      return (await promisify(execFile)(program, [verb, folder], { maxBuffer: bytesMax })).stdout;
    } catch (error) {
      const { code, stderr = '' } = error as { code?: unknown; stderr?: string };
      if (code !== 'ENOENT') throw new UserError(`${program} ${verb} ${folder}: ${stderr.trim() || messageOf(error)}`);
    }
  }
  throw new UserError(`${folder} is a kustomization. Install kustomize or kubectl to build it, or pass its files`);
}

/** Returns the paths of a folder's manifests, without subfolders. If `path` is not a folder, returns only `path`. */
export function manifestFilesAt(path: string): string[] {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return [path];
  return readdirSync(path)
    .filter(isManifestName)
    .sort()
    .map((name) => join(path, name));
}

/**
 * Returns the name and content of each manifest file at a path. For a folder, it returns the built kustomization if
 * there is one, and otherwise the files that `kubectl apply -f` reads.
 */
async function textsAt(path: string): Promise<{ readonly name: string; readonly text: string }[]> {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) throw new UserError(`${path}: no such file or folder`);
  const read = (name: string) => ({ name, text: readText(name, bytesMax) });
  if (!stat.isDirectory()) return kustomizationNames.includes(basename(path)) ? textsAt(dirname(path)) : [read(path)];
  if (kustomizationNames.some((name) => existsSync(join(path, name)))) {
    return [{ name: path, text: await buildKustomization(path) }];
  }
  const files = manifestFilesAt(path).filter((file) => !statSync(file).isDirectory());
  if (files.length === 0) throw new UserError(`${path} has no .yaml, .yml or .json files`);
  return files.map(read);
}

function checked(object: ManifestObject, source: string): FoundObject {
  if (object.apiVersion.startsWith('kustomize.config.k8s.io/')) {
    throw new UserError(`${source}a ${object.kind} is built only from a file named kustomization.yaml`);
  }
  const name: unknown = object.metadata?.name ?? '';
  if (name === '') throw new UserError(`${source}${object.kind}: metadata.name is missing`);
  if (typeof name !== 'string') {
    throw new UserError(`${source}${object.kind}: metadata.name is parsed as ${JSON.stringify(name)}; quote it`);
  }
  return { object: object as FoundObject['object'], source };
}

/**
 * Reads manifests, given as objects or as paths of files and folders.
 * It reads all of them before it returns, so a bad file fails before anything is applied.
 */
export async function readManifests(
  manifests: readonly Manifest[],
  warn: (text: string) => void,
): Promise<FoundObject[]> {
  const found: FoundObject[][] = [];
  for (const manifest of manifests) {
    if (typeof manifest !== 'string') {
      found.push(objectsOf(manifest).map((object) => checked(object, '')));
      continue;
    }
    for (const { name, text } of await textsAt(manifest)) {
      found.push(objectsIn(text, name, warn).map((object) => checked(object, `${name}: `)));
    }
  }
  const objects = found.flat();
  const paths = manifests.filter((manifest) => typeof manifest === 'string');
  if (objects.length === 0 && paths.length > 0) throw new UserError(`${paths.join(', ')}: no objects to apply`);
  return objects;
}
