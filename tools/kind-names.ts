/** Derives file paths and constant names from a Kubernetes kind. */
import type { ResourceInfo } from '../api/schema/resources.ts';

/** `CSIDriver` → `CSI`, `Driver` */
const wordsOf = (kind: string): string[] => kind.match(/[A-Z]+(?![a-z])|[A-Z][a-z0-9]*/g) ?? [kind];

/** `CSIDriver` → `csiDriver` */
export const constantOf = (kind: string): string =>
  wordsOf(kind)
    .map((word, i) => (i === 0 ? word.toLowerCase() : word.charAt(0) + word.slice(1).toLowerCase()))
    .join('');

/** `CSIDriver`, `csidrivers` → `csiDrivers` */
export function pluralConstantOf(kind: string, plural: string): string {
  const constant = constantOf(kind);
  let same = 0;
  while (same < constant.length && constant[same]?.toLowerCase() === plural[same]) same++;
  return constant.slice(0, same) + plural.slice(same);
}

/** Returns a kind's source path: `node.k8s.io`, `RuntimeClass` → `api/kinds/node/runtime-class` */
export function recordPathOf({ group, kind }: Pick<ResourceInfo, 'group' | 'kind'>): string {
  const folder = group === '' ? 'core' : (group.split('.')[0] ?? '');
  return `api/kinds/${folder}/${wordsOf(kind).join('-').toLowerCase()}`;
}

/** `io.k8s.api.node.v1.RuntimeClass` → `api/types/node-v1.ts` */
export function typesPathOf({ typeName }: Pick<ResourceInfo, 'typeName'>): string {
  const [group, version] = typeName.split('.').slice(-3);
  return `api/types/${group}-${version}.ts`;
}
