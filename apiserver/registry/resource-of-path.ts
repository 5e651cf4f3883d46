import { entries } from './registry.ts';

interface GroupResource {
  readonly group: string;
  readonly resource: string;
}

/** Longest first: `services/specs` before `services`. */
const storedPaths: readonly (readonly [path: string, resource: GroupResource])[] = entries
  .filter(({ conversion }) => conversion === undefined)
  .map(({ storage, info }): [string, GroupResource] => [storage, info])
  .sort(([a], [b]) => b.length - a.length);

/**
 * Returns a key's resource. `path` omits the store's prefix: `secrets/default/x`, or `example.com/widgets/…` for a
 * custom resource. Undefined for other keys, such as the API servers' internal keys, which are never encrypted.
 */
export function resourceOfPath(path: string): GroupResource | undefined {
  const known = storedPaths.find(([stored]) => path.startsWith(`${stored}/`));
  if (known !== undefined) return known[1];
  const [group = '', resource = ''] = path.split('/');
  return group.includes('.') ? { group, resource } : undefined;
}
