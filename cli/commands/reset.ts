import { rmSync, rmdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { print } from '../../base/print.ts';
import { isSameFile } from '../../base/files/same-file.ts';
import {
  Cluster,
  deleteLeftoverFolders,
  forgetGoneClusters,
  removeFolder,
  removeLinks,
  removeMerged,
  withClusterLock,
} from '../../cluster/cluster.ts';
import {
  resolveDataDir,
  findFolder,
  hasCluster,
  hasOwnStore,
  hasUnfinishedJoin,
  haltOf,
  linkTarget,
  loadStateOrDefaults,
  originOf,
  originalOf,
  otherMachines,
  ownMachine,
  refuseOtherFile,
} from '../../cluster/files.ts';
import type { ClusterPlace } from '../../cluster/files.ts';
import { removeLeftoverCgroups } from '../../node/namespaces/left-cgroups.ts';
import { canAsk, confirm } from '../ask.ts';
import { printLeftUnits } from '../service/service-actions.ts';

/** Stops a cluster, and deletes its data and the project's symlinks to it. `folder` is the path that the user gave. */
export async function deleteCluster(folder: string, printsResult = true): Promise<void> {
  const dataDir = resolveDataDir(folder);
  const projects = [folder, originOf(dataDir).links ?? folder].filter(
    (each) => linkTarget(each) !== undefined && isSameFile(resolveDataDir(each), dataDir),
  );
  // a halted machine (one that the cluster has told to stay down) may be a clone of another machine, with the same
  // name. So do not advise `kuorum machine remove` for it: that would remove the original
  const isHalted = haltOf(dataDir) !== undefined;
  const { config } = await withClusterLock(dataDir, async () => {
    const layout = loadStateOrDefaults(dataDir);
    const cluster = new Cluster(layout);
    await cluster.stop(undefined, 2000);
    for (const problem of await removeMerged(layout)) print(problem);
    await cluster.delete();
    removeLeftoverCgroups();
    return layout;
  });
  for (const links of projects) {
    removeLinks(links);
    rmSync(join(links, 'kubeconfig'), { force: true }); // an editor may have replaced this link with a file
  }
  const kept = [...new Set([dataDir, ...projects])].flatMap((each) =>
    removeFolder(each).map((name) => join(each, name)),
  );
  forgetGoneClusters();
  if (!printsResult) return;
  const stay = kept.length === 0 ? '' : `. Other files stay: ${kept.join(', ')}`;
  print(`Deleted ${config.name} and all its data in ${dataDir}${stay}`);
  printLeftUnits(dataDir);
  if (!hasOwnStore(config)) print(`Its objects stay in the etcd at ${config.store.endpoints.join(', ')}`);
  const own = config.machines && ownMachine(config.machines);
  if (own && !isHalted && otherMachines(config.machines).length > 0) {
    print(
      `The other machines still treat this one as a member. To keep using them, run \`kuorum machine remove ${own.name}\` there`,
    );
  }
}

/**
 * Deletes leftovers in the folder: the files of a cluster that no longer exists, or symlinks to another project's
 * cluster. Returns false if the folder has neither.
 */
async function deleteRemains(folder: string): Promise<boolean> {
  const original = originalOf(folder);
  const dataDir = resolveDataDir(folder);
  if (
    original !== undefined ||
    (linkTarget(folder) !== undefined && !hasCluster(folder) && !hasUnfinishedJoin(dataDir))
  ) {
    const data =
      dataDir === folder
        ? ''
        : `. The data in ${dataDir} stays, because its cluster.json is missing: delete it yourself`;
    removeLinks(folder);
    removeFolder(folder);
    print(
      `Deleted the links in ${folder}${original === undefined ? data : `. The cluster of ${dirname(original)} stays`}`,
    );
    return true;
  }
  if (!(await deleteLeftoverFolders(folder))) return false;
  rmdirSync(folder);
  print(`Deleted the cluster files that \`rm\` had left behind in ${folder}`);
  return true;
}

/** `kuorum reset` */
export async function reset(place: ClusterPlace, yes: boolean): Promise<void> {
  const found = findFolder(place, 'project');
  const { folder } = found;
  if (await deleteRemains(folder)) return;
  // this throws if the folder lacks our state file, so that we never delete a folder that is not ours
  const { config, dataDir } = loadStateOrDefaults(resolveDataDir(folder));
  refuseOtherFile(place, found, config);
  // ask for confirmation only in a terminal, not in scripts
  if (!yes && canAsk()) {
    if (otherMachines(config.machines).length > 0 && haltOf(dataDir) === undefined) {
      print('Other machines treat this one as a member. `kuorum leave` takes it out of their cluster first');
    }
    await confirm(`Delete the cluster ${config.name} with all its data and volumes in ${dataDir}?`, 'deleted');
  }
  await deleteCluster(folder);
}
