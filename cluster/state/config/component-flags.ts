import { setOwn } from '../../../api/meta/clone.ts';
import { homePath } from './home-path.ts';
import { isStringOrStrings, isWrittenMap, type TreeRule } from './rule.ts';

/** Flag values by name, without the leading `--`. If a value is a list, the flag is passed once per item. */
export type FlagMap = Readonly<Record<string, string | readonly string[]>>;

/** Parses and validates one component's flags in cluster.yaml. */
export const flagMap: TreeRule<FlagMap> = {
  fallback: {},
  readTree(written) {
    if (!isWrittenMap(written))
      return { problem: 'must be a map of flags and their values, such as {max-pods: 50} for the kubelet' };
    const value: Record<string, string | readonly string[]> = {};
    for (const [name, given] of Object.entries(written)) {
      if (!isStringOrStrings(given)) return { problem: `has a map for ${name}; write a string or a list of strings` };
      setOwn(value, name.replace(/^--/, '').toLowerCase(), given);
    }
    return { value };
  },
};

export const isPathFlag = (flag: string): boolean =>
  flag !== 'runtime-config' && /(config|-file|-path|-dir|-certificate|-certificate-authority|-key)$/.test(flag);

/** Resolves the file paths in flags, relative to the folder of cluster.yaml. Leaves `-` (standard output) unchanged. */
export function withFlagPaths(flags: FlagMap, folder: string): FlagMap {
  const resolved = (text: string): string => (text === '' || text === '-' ? text : homePath(text, folder));
  return Object.fromEntries(
    Object.entries(flags).map(([name, value]) => {
      if (!isPathFlag(name)) return [name, value];
      return [name, typeof value === 'string' ? resolved(value) : value.map(resolved)];
    }),
  );
}
