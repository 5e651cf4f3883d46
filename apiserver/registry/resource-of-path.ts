import { entries } from './registry.ts';

interface GroupResource {
  readonly group: string;
  readonly resource: string;
}

/** The storage paths of built-in resources, longest first, so that `services/specs` matches before `services`. */
const storedPaths: readonly (readonly [path: string, resource: GroupResource])[] = entries
  .filter(({ conversion }) => conversion === undefined)
  .map(({ storage, info }): [string, GroupResource] => [storage, info])
  .sort(([a], [b]) => b.length - a.length);

/**
 * Returns the resource for `path`, an etcd key without its prefix: `secrets/default/x`, or `example.com/widgets/…` for
 * a custom resource. Undefined for other keys, such as the API servers' internal keys, which are never encrypted.
 */
export function resourceOfPath(path: string): GroupResource | undefined {
  const known = storedPaths.find(([stored]) => path.startsWith(`${stored}/`));
  if (known !== undefined) return known[1];
  const [group = '', resource = ''] = path.split('/');
  return group.includes('.') ? { group, resource } : undefined;
}
