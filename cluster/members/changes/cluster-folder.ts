import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolderSync } from '../../../base/files/make-folder.ts';
import { isMissing } from '../../../base/files/is-missing.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { UserError } from '../../../base/user-error.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { copyAsRoot } from '../../../node/namespaces/container-files.ts';
import { requireOwnStore } from '../../state/config/external-store.ts';
import { refuseOnMachines, tableFileOf } from '../../state/config/machine-table.ts';
import { namesIn } from '../../state/folders/folder-content.ts';
import { hasLog } from '../lost-replicas.ts';
import { resolveDataDir, hasCluster, linkTarget } from '../../state/folders/linked-folder.ts';
import { clusterFolderFault, refuse } from '../../state/folders/refuse-folder.ts';
import { isOfCluster } from '../../state/folders/cluster-names.ts';
import { loadState } from '../../state/layout/state.ts';
import type { ReportProgress } from '../set-aside.ts';
import { runningComponents } from '../../processes/processes.ts';
import { finishStops } from '../../processes/stop-components.ts';
import type { ClusterFolder } from '../../state/project/find-folder.ts';
import { ignoreInGit, isLink, linkTo, removeFolder, removeLinks, renewLinks } from '../../state/project/links.ts';
import {
  hasLostProject,
  isProjectUnreachable,
  noteOrigin,
  originOf,
  originalOf,
  projectOrigin,
  withProjectPaths,
  type Origin,
} from '../../state/project/origin.ts';
import { freeDataDir, hasStateHome, rememberCluster } from '../../state/project/state-home.ts';
import { withClusterLock, changeCluster } from './cluster-lock.ts';
import { refuseRoot } from '../../state/folders/cluster-owner.ts';

/**
 * True if the cluster's data belongs directly in `.kuorum`, which normally holds only symlinks to the data. This
 * applies if `.kuorum` already contains data, or if the user has made `.kuorum` itself a symlink or a mount point.
 */
const isDataDirItself = (folder: string): boolean =>
  existsSync(folder) &&
  (isLink(folder) ||
    statSync(folder).dev !== statSync(dirname(folder)).dev ||
    namesIn(folder).some((name) => isOfCluster(name) && !isLink(join(folder, name))));

/** Returns the data folder of the cluster, which may not exist yet. */
export function dataDirFor({ folder, isDefault }: ClusterFolder): string {
  const dataDir = resolveDataDir(folder);
  return dataDir === folder && isDefault && !isDataDirItself(folder) && hasStateHome() ? freeDataDir(folder) : dataDir;
}

const ownEtcdAdvice =
  'Both projects would change the same data. Run `kuorum reset` here, and remove store.endpoints or name another etcd';

const copiedNames = /^(pki|node-volumes|replica-\d+|(membership|recovered)\.json)$/;
/** the user's edits, the list of merged contexts, and the replica data that was set aside */
const movedNames = /^(kubeconfig|merged\.json|replica-\d+\.[\w-]+-\d{8}T\d{6}Z(-\d+)?)$/;

/**
 * Makes a moved or copied cluster belong to the project of `folder`. Settings that named files of the former project
 * then name those of this one. If cluster.yaml still has the old paths, `up` treats them as edits.
 */
function bindToProject(dataDir: string, folder: string): void {
  const origin = originOf(dataDir);
  const { stateFile } = loadState(dataDir);
  writeWholeSync(stateFile, withProjectPaths(readFileSync(stateFile, 'utf8'), origin, folder));
  const moved = JSON.parse(withProjectPaths(JSON.stringify(origin), origin, folder)) as Origin;
  noteOrigin(dataDir, { ...moved, ...projectOrigin(folder) });
}

/** Returns the nodes' folders with data of hostPath volumes: their own /tmp, and their substitutes for other paths. */
const hostPathFolders = (dataDir: string): string[] =>
  namesIn(dataDir)
    .filter((name) => /^node-\d+$/.test(name))
    .flatMap((node) => [`${node}/tmp`, `${node}/kubelet/host-paths`])
    .filter((path) => existsSync(join(dataDir, path)));

/**
 * A copied project folder still links to the original's cluster, so this copies the cluster too. The copy's nodes start
 * without pods' files, and users' kubeconfigs keep pointing to the original cluster.
 */
async function copyCluster(folder: string, original: string, say: ReportProgress): Promise<void> {
  const from = resolveDataDir(folder);
  const copy = async (): Promise<void> => {
    if (resolveDataDir(folder) !== from) return; // another command has already made the copy
    const layout = loadState(from);
    refuseOnMachines(layout.config, 'a copy of the project', 'To begin with an empty cluster, run `kuorum reset` here');
    if (runningComponents(layout).length > 0) {
      throw new UserError(
        `this project is a copy of ${dirname(original)}, whose cluster is running. To copy that cluster, stop it with ` +
          `\`kuorum down --data-dir ${shellQuote(from)}\`. To begin with an empty one, run \`kuorum reset\` here`,
      );
    }
    // the project may have been moved with `cp` and `rm`; `kuorum prune` then deletes whatever stays behind
    const isMoved = hasLostProject(from);
    if (!isMoved) requireOwnStore(layout.config, 'a copy of the project', ownEtcdAdvice);
    // an existing folder may hold the data of an earlier project that has lost its cluster.json
    const to = freeDataDir(folder, existsSync);
    const names = namesIn(from).filter((name) => copiedNames.test(name) || (isMoved && movedNames.test(name)));
    await copyAsRoot(from, [...names, ...hostPathFolders(from)], to);
    noteOrigin(to, originOf(from));
    writeWholeSync(join(to, 'cluster.json'), readFileSync(layout.stateFile));
    bindToProject(to, folder);
    linkTo(to, folder);
    // the copy now owns the merged contexts, so pruning the original must not remove them from users' kubeconfigs
    if (isMoved) rmSync(layout.mergedFile, { force: true });
    say(`This project is a copy of ${dirname(original)}; it now has its own copy of the cluster`);
  };
  await changeCluster(from, copy, say);
}

/** True if the folder has a cluster, or the Raft logs or machine table of a cluster that has lost its cluster.json. */
const hasData = (dataDir: string): boolean =>
  hasCluster(dataDir) ||
  !isMissing(tableFileOf(dataDir)) ||
  namesIn(dataDir).some((name) => /^replica-\d+$/.test(name) && hasLog({ dir: join(dataDir, name) }));

/**
 * Runs `work` under the cluster's lock. `work` may create the cluster. If no cluster exists afterwards, this function
 * removes the folders and symlinks that it has set up for one.
 */
export async function withClusterFolder<T>(
  place: ClusterFolder,
  work: (dataDir: string) => Promise<T>,
  say: ReportProgress,
  waitMs?: number,
): Promise<T> {
  const { folder, isDefault } = place;
  refuseRoot(resolveDataDir(folder));
  const original = originalOf(folder);
  if (original !== undefined) await copyCluster(folder, original, say);
  const former = linkTarget(folder);
  if (former !== undefined && resolveDataDir(folder) === folder) {
    say(`${folder} linked to ${former}, which is gone. This is a new cluster`);
    removeLinks(folder);
  }
  const dataDir = dataDirFor(place);
  refuse(clusterFolderFault(folder));
  const isLinked = dataDir !== folder;
  const inFolder = async (): Promise<T> => {
    try {
      if (isLinked) {
        const hasMoved = hasCluster(dataDir) && isProjectUnreachable(dataDir);
        linkTo(dataDir, folder);
        // running components keep the old paths, so `up` must still report them as changed settings
        if (hasMoved && runningComponents(loadState(dataDir)).length === 0) bindToProject(dataDir, folder);
        noteOrigin(dataDir, projectOrigin(folder));
        // the project folder is gone or inaccessible, but the cluster is still in use, so forget that folder
      } else if (isProjectUnreachable(dataDir)) noteOrigin(dataDir, { links: undefined });
      if (hasCluster(dataDir)) await finishStops(loadState(dataDir));
      return await work(dataDir);
    } finally {
      if (isLinked && hasCluster(dataDir)) linkTo(dataDir, folder);
      else if (hasCluster(dataDir)) {
        ignoreInGit(folder, isDefault);
        rememberCluster(folder);
        renewLinks(dataDir);
      } else if (isLinked && !hasData(dataDir)) {
        removeLinks(folder);
        rmSync(join(dataDir, 'origin.json'), { force: true });
      }
    }
  };
  const waiting = (pid: number): void => say(`Waiting for another \`kuorum\` command to finish (process ${pid})`);
  if (isLinked) makeFolderSync(dataDir, 0o700);
  try {
    return await withClusterLock(dataDir, inFolder, waitMs, waiting);
  } finally {
    if (!hasData(dataDir)) for (const each of [dataDir, folder]) removeFolder(each);
  }
}
