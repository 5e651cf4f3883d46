import { existsSync, realpathSync, statSync } from 'node:fs';
import { delimiter, dirname, join, relative, resolve } from 'node:path';
import { isSameFile } from '../../../base/files/same-file.ts';
import { notice } from '../../../base/print.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { certainDataDir, loadDescription, type Description } from '../config/cluster-config.ts';
import { homePath } from '../config/home-path.ts';
import { resolveDataDir, hasCluster } from '../folders/linked-folder.ts';
import { hasLostProject, originalOf } from './origin.ts';
import { clustersOfProject } from './state-home.ts';
import { NoAccessError, refuseInaccessible } from '../folders/cluster-owner.ts';

/** The flags that name a cluster. */
export interface ClusterPlace {
  readonly dataDir?: string;
  readonly file?: string;
}

/** A cluster's folder as the user sees it. It is either the data folder, or a folder with links into it. */
export interface ClusterFolder {
  readonly folder: string;
  /** true for a project's `.kuorum`, false for a folder that the user has named */
  readonly isDefault: boolean;
}

export interface FoundFolder extends ClusterFolder {
  /** the configuration file that names this folder */
  readonly file?: string | undefined;
  /** the content of that file, or the defaults */
  readonly description?: Description | undefined;
}

/** Returns the path of the project's cluster.yaml relative to the current folder, if the file exists. */
export function fileIn(project: string): string | undefined {
  const path = join(project, 'cluster.yaml');
  return existsSync(path) ? relative('.', path) : undefined;
}

function folderOfFile(file: string | undefined, project: string): FoundFolder {
  const description = loadDescription(file, project);
  const folder = description.config.dataDir;
  return { folder, file, description, isDefault: folder === join(project, '.kuorum') };
}

/** Prevents a repeated warning, because some commands look for their cluster twice. */
let lastWarning = '';

function warn(text: string): void {
  if (text !== lastWarning) notice(text);
  lastWarning = text;
}

/**
 * Like `folderOfFile`, but tolerates an invalid file: if the file still identifies a data folder with a cluster, this
 * prints a warning instead of throwing.
 */
function folderDespiteMistakes(file: string | undefined, project: string): FoundFolder {
  try {
    return folderOfFile(file, project);
  } catch (error) {
    const folder = file === undefined ? undefined : certainDataDir(file);
    if (folder === undefined || !hasCluster(folder)) throw error;
    warn(`${messageOf(error)}\nUsing the cluster in ${folder} with the settings of its last \`kuorum up\``);
    return { folder, file, isDefault: folder === join(project, '.kuorum') };
  }
}

/**
 * Searches the parent folders for a cluster, up to the top of the Git repository. It stops before it reaches the home
 * folder, a world-writable folder, or a folder of another user.
 */
function folderAbove(read: typeof folderOfFile, search: Search): FoundFolder | undefined {
  const home = existsSync(homePath('~')) ? realpathSync(homePath('~')) : '';
  for (let below = resolve('.'); !existsSync(join(below, '.git')); below = dirname(below)) {
    const project = dirname(below);
    const isHome = [below, project].includes(home);
    if (project === below || isHome) return undefined;
    const { uid, mode } = statSync(project);
    if (uid !== process.getuid?.() || (mode & 0o002) !== 0) return undefined;
    let found: FoundFolder | undefined;
    try {
      found = read(fileIn(project), project);
    } catch (error) {
      // ignore an invalid file unless the folder has a cluster, because other tools also use files named cluster.yaml
      if (error instanceof NoAccessError || hasCluster(join(project, '.kuorum'))) throw error;
    }
    if (found !== undefined && hasCluster(found.folder)) return replacementOf(found, project, search) ?? found;
    if (found?.file !== undefined) return found;
  }
  return undefined;
}

/**
 * Returns the environment of a command that runs against a cluster, as in `kuorum run`. If it calls `kuorum`, that
 * cluster replaces those of `folder`, where the command starts, and of its parents.
 */
export const environmentFor = (kubeconfig: string, folder = '.') => ({
  KUBECONFIG: kubeconfig,
  KUORUM_REPLACES: `${resolve(folder)}${delimiter}${kubeconfig}`,
});

/** Returns the cluster that replaces `here`, the cluster of `project`; see `environmentFor`. */
function replacementOf(here: FoundFolder, project: string, search: Search): FoundFolder | undefined {
  const { KUBECONFIG = '', KUORUM_REPLACES = '' } = process.env;
  // the command may have added files to KUBECONFIG
  const suffixes = KUBECONFIG.split(delimiter).map((path) => `${delimiter}${path}`);
  const suffix = suffixes.find((each) => KUORUM_REPLACES.endsWith(each));
  const begunIn = suffix && KUORUM_REPLACES.slice(0, -suffix.length);
  const found = begunIn && join(begunIn, '/').startsWith(join(project, '/')) ? folderOfKubeconfig() : undefined;
  if (found === undefined || isSameFile(resolveDataDir(found.folder), resolveDataDir(here.folder))) return undefined;
  if (search === 'anywhere') return found;
  throw new UserError(
    `this command would act on the cluster in ${here.folder}, not on the temporary one. If you want that, name it with --data-dir`,
  );
}

/** If $KUBECONFIG names a file inside a cluster's folder, returns that folder. */
export function folderOfKubeconfig(): FoundFolder | undefined {
  const paths = (process.env['KUBECONFIG'] ?? '').split(delimiter).filter(existsSync);
  const folder = paths.flatMap((path) => [resolve(path), realpathSync(path)].map(dirname)).find(hasCluster);
  return folder === undefined ? undefined : { folder, isDefault: false };
}

/** Warns if a project has lost all links to its cluster, as after `git clean -fdx`. */
function warnOfUnlinked({ folder, isDefault }: ClusterFolder): void {
  const dataDir = isDefault && !hasCluster(folder) ? clustersOfProject(dirname(folder)).at(-1) : undefined;
  if (dataDir === undefined) return;
  warn(
    `${folder} no longer links to this project's earlier cluster, which still has its data. ` +
      `\`kuorum up --data-dir ${shellQuote(dataDir)}\` starts it; \`kuorum prune\` deletes it`,
  );
}

/**
 * Where else a command looks if the current folder has no cluster: 'project' tries the parent folders, and 'anywhere'
 * also tries KUBECONFIG. Commands that create or destroy data never use 'anywhere'.
 */
export type Search = 'here' | 'project' | 'anywhere';

/**
 * Returns the folder that the flags name.
 * Without flags, it tries the current folder's cluster, then KUBECONFIG, then the parent folders.
 */
export function findFolder(place: ClusterPlace, search: Search, read = folderOfFile): FoundFolder {
  const found = searchFolder(place, search, (file, project) => accessible(read(file, project)));
  warnOfUnlinked(found);
  return found;
}

function accessible(found: FoundFolder): FoundFolder {
  refuseInaccessible(found.folder);
  return found;
}

function searchFolder({ dataDir, file }: ClusterPlace, search: Search, read: typeof folderOfFile): FoundFolder {
  if (dataDir !== undefined) return accessible({ folder: homePath(dataDir), isDefault: false });
  if (file !== undefined) return read(file, dirname(homePath(file)));
  const here = read(fileIn(resolve('.')), resolve('.'));
  if (search === 'here') return here;
  if (hasCluster(here.folder)) return replacementOf(here, resolve('.'), search) ?? here;
  const named = search === 'anywhere' ? folderOfKubeconfig() : undefined;
  return named ?? (here.file === undefined && !existsSync(here.folder) ? folderAbove(read, search) : undefined) ?? here;
}

/** Returns the data folder of the cluster that a command acts on. */
export function dataDirOf(place: ClusterPlace, search: Search = 'anywhere'): string {
  let folder: string;
  try {
    ({ folder } = findFolder(place, search, folderDespiteMistakes));
  } catch (error) {
    if (error instanceof NoAccessError) throw error;
    if (!(error instanceof UserError) || place.file !== undefined || !hasCluster('.kuorum')) throw error;
    const advice = 'To use the cluster without reading this file, add --data-dir .kuorum';
    throw new UserError(`${error.message}\n${advice}`, error.exitCode, { cause: error });
  }
  const dataDir = resolveDataDir(folder);
  if (dataDir !== folder && hasLostProject(dataDir)) {
    warn(
      'this project has moved. Run `kuorum up` in it: until then, its cluster uses the old paths and counts as gone',
    );
    return dataDir;
  }
  const original = originalOf(folder);
  if (original === undefined) return dataDir;
  throw new UserError(
    `this project is a copy of ${dirname(original)}, and has no cluster of its own yet. \`kuorum up\` copies the original project's cluster`,
  );
}
