import { readFileSync } from 'node:fs';
import { idCount, idRangesIn, isInitialUserNamespace } from '../../base/system/id-ranges.ts';
import { idsAsRoot, asRootMethods } from '../namespaces/as-root-of-user.ts';
import type { LayerRules } from './layer-entries.ts';

export type UnpackRights = Pick<LayerRules, 'keepsOwnership' | 'overlayAttributes' | 'asRoot'>;

/**
 * Unpacked files keep their owners only if at least this many uids are mapped. It is the usual number of subordinate
 * ids, and images rarely need more.
 */
const mappedIdsMin = 65_536;

/**
 * Finds out whether a process may change the owners of files, and which overlayfs xattrs it may set.
 * Both depend on its user and its user namespace.
 */
export function rightsOf(
  uid = process.getuid?.() ?? -1,
  uidMap = readFileSync('/proc/self/uid_map', 'utf8'),
): UnpackRights {
  const ranges = idRangesIn(uidMap);
  return {
    keepsOwnership: uid === 0 && idCount(ranges) >= mappedIdsMin,
    overlayAttributes: uid === 0 && isInitialUserNamespace(ranges) ? 'trusted' : 'user',
  };
}

async function detectRights(): Promise<UnpackRights> {
  if (process.platform !== 'linux') return rightsOf(-1, '');
  const own = rightsOf();
  if (own.keepsOwnership || process.getuid?.() === 0) return own;
  for (const asRoot of Object.values(asRootMethods())) {
    const inside = rightsOf(0, await idsAsRoot(asRoot));
    if (inside.keepsOwnership) return { ...inside, asRoot };
  }
  return own;
}

let found: Promise<UnpackRights> | undefined;

/**
 * Returns the highest privileges available for unpacking layers. An unprivileged user unpacks them as root in a user
 * namespace that maps the user's subordinate ids.
 */
export const findRights = (): Promise<UnpackRights> => (found ??= detectRights());
