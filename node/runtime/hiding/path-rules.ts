import { realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { readEntriesOrEmpty } from '../../../base/system/read-or-empty.ts';
import { isAtOrBelow, isBelow } from '../../namespaces/machine-mounts.ts';

/**
 * Host paths that pods must not see through their volumes. If a file lies below several listed paths, the longest path
 * decides. A path that is both `hidden` and `shown` is shown.
 */
export interface HiddenPaths {
  /** home folders. Their dotfiles and dot folders are hidden */
  readonly homes: readonly string[];
  /** folders with symlinks whose targets must be hidden, such as the folder that lists the user's clusters */
  readonly linksToHidden?: readonly string[];
  readonly hidden: readonly string[];
  readonly shown: readonly string[];
}

/**
 * The environment variable with a node's `HiddenPaths` as JSON. If it is unset, pods see the same paths as the kubelet.
 */
export const hiddenPathsVariable = 'KUORUM_HIDDEN_PATHS';

/** Like `realpath`, but the last components of the path need not exist. */
const realPath = (path: string): Promise<string> =>
  realpath(path).catch(async () => join(await realPath(dirname(resolve(path))), basename(resolve(path))));

async function targetsOfLinks(folder: string, prefix: string): Promise<string[]> {
  const links = (await readEntriesOrEmpty(folder)).filter(
    (entry) => entry.name.startsWith(prefix) && entry.isSymbolicLink(),
  );
  const targets = await Promise.all(links.map(({ name }) => realPath(join(folder, name))));
  // skip targets that must stay visible: those below /dev, such as /dev/null, and `folder` itself or its ancestors
  return targets.filter((path) => !isAtOrBelow(folder, path) && !isBelow(path, '/dev'));
}

/** A snapshot of `HiddenPaths` with all symlinks resolved. */
export class PathRules {
  readonly paths: HiddenPaths;

  private constructor(paths: HiddenPaths) {
    this.paths = paths;
  }

  static async of(given: HiddenPaths): Promise<PathRules> {
    const real = async (paths: readonly string[]) => [...new Set(await Promise.all(paths.map(realPath)))];
    const [homes, hidden, shown] = await Promise.all([real(given.homes), real(given.hidden), real(given.shown)]);
    const targets = await Promise.all([
      ...homes.map((home) => targetsOfLinks(home, '.')), // for example, ~/.aws may link to a Windows folder
      ...(given.linksToHidden ?? []).map((folder) => targetsOfLinks(folder, '')),
    ]);
    return new PathRules({ homes, hidden: [...hidden, ...targets.flat()], shown });
  }

  static ofThisNode(): Promise<PathRules> {
    const text = process.env[hiddenPathsVariable];
    return PathRules.of(text ? (JSON.parse(text) as HiddenPaths) : { homes: [], hidden: [], shown: [] });
  }

  /** True if pods may not see `path`, which must contain no symlinks. */
  hides(path: string): boolean {
    const { homes, hidden, shown } = this.paths;
    if (path === '/' || shown.includes(path)) return false;
    const isDotEntry = basename(path).startsWith('.') && homes.includes(dirname(path));
    return isDotEntry || hidden.includes(path) || this.hides(dirname(path));
  }

  /** Throws if pods may not see the path, after its symlinks are resolved. */
  async checkShown(path: string): Promise<void> {
    if (!this.hides(await realPath(path))) return;
    throw new Error(
      `${path} is hidden from pods, because it may hold secrets of the user or of Kuorum. ` +
        'To show it, add it to nodes.readablePaths or nodes.writablePaths in cluster.yaml',
    );
  }
}
