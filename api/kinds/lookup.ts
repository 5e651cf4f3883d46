import type { GroupVersionKind } from '../schema/schema.ts';
import type { Kind } from './kind.ts';
import { allKinds } from './all-kinds.ts';

const keyOf = ({ group, version, kind }: GroupVersionKind): string => `${group}/${version}/${kind}`;

const byKind = new Map(allKinds.map((each) => [keyOf(each.info), each]));

/** Returns the definition of a built-in kind; undefined for any other kind. */
export const kindOf = (gvk: GroupVersionKind): Kind | undefined => byKind.get(keyOf(gvk));

export const builtInGroups: ReadonlySet<string> = new Set(allKinds.map(({ info }) => info.group));
