import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { stampOf } from '../../../base/files/file-stamp.ts';
import { UserError } from '../../../base/user-error.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { freeNodeCidr } from '../config/network-ranges.ts';
import { parseClusterConfig } from '../config/cluster-config.ts';
import type { ClusterConfig } from '../config/config-schema.ts';
import {
  DamagedStateError,
  lostTableAdvice,
  readTable,
  readStateFile,
  refuseOnMachines,
  tableFileOf,
} from '../config/machine-table.ts';
import { maybeReadJson } from '../../../base/files/read-json.ts';
import { takenNames } from '../folders/cluster-names.ts';
import { hasUnfinishedJoin } from './unfinished-join.ts';
import { namesIn } from '../folders/folder-content.ts';
import { resolveDataDir } from '../folders/linked-folder.ts';
import { suggestFolder } from '../folders/refuse-folder.ts';
import { layoutOf, placesOf, podCidrOf, type Layout } from './layout.ts';

/** The format of <data-dir>/cluster.json, in which `kuorum up` stores the configuration for all other commands. */
const formatVersion = 1;
/**
 * The format version in a cluster of several machines. It is higher so that older Kuorum versions refuse the file: they
 * would start the replicas of all machines on this one.
 */
const formatOfMachines = 2;

type StoredNetwork = Omit<ClusterConfig['network'], 'nodeCidr'> & { readonly nodeCidr?: string };

interface StateFile {
  readonly formatVersion: number;
  /** lacks the keys that did not exist when the cluster was created; `findState` fills them in */
  readonly config: Omit<ClusterConfig, 'network'> & { readonly network: StoredNetwork };
  /** replicas that have ever had a Raft log; absent if an older version created the cluster */
  readonly started?: readonly string[];
  /** true if the replicas' stores come from a backup, so each replica had a store before its first start */
  readonly restored?: boolean;
  /** the highest revision to which `restore` or `recover` has bumped the store */
  readonly restoredRevision?: number | undefined;
  /** the runtime that `nodes.runtime: auto` prefers; absent means containerd, as in older versions */
  readonly auto?: AutoRuntime;
  /** the initial number of replicas, from which the store's cluster id is derived; absent means `config.replicas` */
  readonly founders?: number | undefined;
  /** the number of replicas, including those that are leaving; absent means `config.replicas` */
  readonly places?: number | undefined;
}

/** `oci` means real containers with runc or crun. `containerd` means containerd, if its socket exists. */
export type AutoRuntime = 'oci' | 'containerd';
const autoOfNewClusters: AutoRuntime = 'oci';

/** Returns the replicas that have ever had a Raft log. Undefined if the cluster does not record this. */
export function startedReplicas(dataDir: string): readonly string[] | undefined {
  const state = readState(dataDir);
  return state === undefined ? [] : state.started;
}

/** True if the replicas' stores come from a backup. */
export const isRestored = (dataDir: string): boolean => readState(dataDir)?.restored === true;

/** How much `restore` and `recover` raise the revision: far beyond the revisions of the lost writes. */
export const defaultRevisionBump = 1_000_000_000;

/**
 * Returns the highest revision to which `restore` or `recover` has bumped the store, or 0. Assumes the default bump if
 * an older version restored the cluster without recording the revision.
 */
export function restoredRevisionOf(dataDir: string): number {
  const state = readState(dataDir);
  return state?.restoredRevision ?? (state?.restored === true ? defaultRevisionBump : 0);
}

/** Returns the runtime that `nodes.runtime: auto` prefers. It is fixed when the cluster is created. */
export function autoRuntimeOf(dataDir: string): AutoRuntime {
  const state = readState(dataDir);
  return state === undefined ? autoOfNewClusters : (state.auto ?? 'containerd');
}

/** Returns the number of replicas that the store began with. Undefined if there is no cluster yet. */
export function initialReplicaCountOf(dataDir: string): number | undefined {
  const state = readState(dataDir);
  return state?.founders ?? state?.config.replicas;
}

/** Writes the state durably, because after a power failure we need `started` to tell which replicas have lost data. */
function writeState(dataDir: string, state: StateFile): void {
  writeWholeSync(join(dataDir, 'cluster.json'), `${JSON.stringify(state, null, 2)}\n`);
}

/**
 * Writes cluster.json. Replicas beyond `config.replicas` stay in the returned layout until they have left the store.
 */
export function saveState(
  config: ClusterConfig,
  started = startedReplicas(config.dataDir),
  founders = initialReplicaCountOf(config.dataDir),
): Layout {
  const { dataDir, replicas } = config;
  const before = readState(dataDir);
  const places = placesOf(config, before?.places ?? before?.config.replicas);
  writeState(dataDir, {
    formatVersion: config.machines === undefined ? formatVersion : formatOfMachines,
    config: { ...config, machines: undefined },
    started,
    restored: before?.restored,
    restoredRevision: before?.restoredRevision,
    auto: autoRuntimeOf(dataDir),
    founders: founders === replicas ? undefined : founders,
    places: places === replicas ? undefined : places,
  });
  return layoutOf(config, places);
}

/** Updates fields of cluster.json other than `config`. Does nothing if there is no cluster. */
export function updateState(dataDir: string, change: Omit<Partial<StateFile>, 'config'>): void {
  const state = readState(dataDir);
  if (state !== undefined) writeState(dataDir, { ...state, ...change });
}

/** Records that all replicas have a store from a backup. They form a new cluster, and begin new logs. */
export function noteRestored({ dataDir, config, replicas }: Layout): void {
  const founders = replicas.length === config.replicas ? undefined : replicas.length;
  updateState(dataDir, { started: [], restored: true, founders });
}

const foreignState = (dataDir: string): UserError =>
  new UserError(`${join(dataDir, 'cluster.json')} does not belong to Kuorum. Use another folder`);

function readState(dataDir: string): StateFile | undefined {
  const path = join(dataDir, 'cluster.json');
  const otherwise = existsSync(tableFileOf(dataDir))
    ? 'move it away and run `kuorum up`, which says whether this machine must join again'
    : 'delete it and run `kuorum up`, which keeps the data';
  const state = readStateFile<StateFile>(path, otherwise);
  if (state === undefined) return undefined;
  if (!Object.hasOwn(state, 'formatVersion')) throw foreignState(dataDir);
  if (state.formatVersion !== formatVersion && state.formatVersion !== formatOfMachines) {
    throw new UserError(
      `${path} was written by a newer version of Kuorum (format ${state.formatVersion}; this version reads up to ${formatOfMachines}). Install that version`,
    );
  }
  return state;
}

/** Returns undefined if the folder contains no cluster. */
export function findState(folder: string): Layout | undefined {
  const dataDir = resolveDataDir(folder);
  const state = readState(dataDir);
  if (state === undefined) return undefined;
  // fill in defaults for keys that did not exist when the cluster was created
  const defaults = parseClusterConfig('', dataDir);
  const network = { ...defaults.network, nodeCidr: freeNodeCidr(state.config.network), ...state.config.network };
  const nodes = { ...defaults.nodes, ...state.config.nodes };
  const store = { ...defaults.store, ...state.config.store };
  const apiServer = { ...defaults.apiServer, ...state.config.apiServer };
  const machines = readTable(dataDir);
  if (machines === undefined && state.formatVersion === formatOfMachines) {
    throw new DamagedStateError(`${tableFileOf(dataDir)} is missing. Restore the file, or ${lostTableAdvice}`);
  }
  // use the current path, because the folder may have moved
  return layoutOf(
    { ...defaults, ...state.config, network, nodes, store, apiServer, dataDir, ...(machines && { machines }) },
    state.places,
  );
}

export function loadState(dataDir: string): Layout {
  const layout = findState(dataDir);
  if (layout === undefined) {
    const hasReplicas = namesIn(dataDir).some(
      (name) => /^replica-\d+$/.test(name) && existsSync(join(dataDir, name, 'raft')),
    );
    const why = hasReplicas ? 'its cluster.json is missing, but its data is there' : suggestFolder(dataDir);
    const where = why === undefined ? '' : ` (${why})`;
    throw new UserError(
      `no cluster in ${dataDir}${where}; start one with \`kuorum up\`, or name the folder of an existing one with --data-dir (\`kuorum list\` shows them)`,
    );
  }
  return layout;
}

/** Returns a function that reads the current layout, because `kuorum scale` changes replicas and nodes. */
export function latestLayout(first: Layout): () => Layout {
  let layout = first;
  let stamp = '';
  return () => {
    const now = stampOf([first.stateFile, tableFileOf(first.dataDir)]);
    if (now === stamp) return layout;
    try {
      layout = findState(first.dataDir) ?? layout;
      stamp = now;
    } catch (error) {
      // keep the last good layout, so that the component keeps running. CLI commands report the damaged file
      if (!(error instanceof DamagedStateError)) throw error;
    }
    return layout;
  };
}

const defaultLayout = (dataDir: string): Layout => layoutOf({ ...parseClusterConfig('', dataDir), dataDir });

/** Loads the state, or the defaults if it is damaged or a join has not saved it, so that `reset` still works. */
export function loadStateOrDefaults(dataDir: string): Layout {
  if (hasUnfinishedJoin(dataDir)) return defaultLayout(dataDir);
  try {
    return loadState(dataDir);
  } catch (error) {
    if (!(error instanceof DamagedStateError)) throw error;
    const isJson = maybeReadJson(join(dataDir, 'cluster.json')) !== undefined; // then its format has shown that it is ours
    if (!isJson && takenNames(dataDir).length > 0) throw foreignState(dataDir);
    return defaultLayout(dataDir);
  }
}

/** Throws if `wanted` changes a setting that the existing cluster cannot change, such as its name or port. */
export function checkSameCluster(existing: Layout, wanted: ClusterConfig): void {
  const { podCidr } = existing.config.network;
  const fixed: readonly (readonly [string, unknown, unknown])[] = [
    ['name', existing.config.name, wanted.name],
    ['port', existing.config.port, wanted.port],
    ['network.serviceCidr', existing.config.network.serviceCidr, wanted.network.serviceCidr],
    // a Node's pod CIDR cannot change, but the cluster's range may grow if the nodes' ranges stay the same
    ...(podCidrOf(podCidr, 1) === podCidrOf(wanted.network.podCidr, 1)
      ? []
      : [['network.podCidr', podCidr, wanted.network.podCidr] as const]),
  ];
  const changes = fixed.flatMap(([key, is, wants]) =>
    is === wants ? [] : [`with ${key} ${String(is)}, which cannot change to ${String(wants)}`],
  );
  if (existing.config.replicas !== wanted.replicas || existing.config.nodes.count !== wanted.nodes.count) {
    const { replicas, nodes } = existing.config;
    const kept = replicas === wanted.replicas ? `nodes.count: ${nodes.count}` : `replicas: ${replicas}`;
    const advice = `Keep \`${kept}\`. To resize, use \`kuorum invite\` and \`kuorum machine remove\`, or let a machine leave and rejoin with a different --nodes value`;
    refuseOnMachines(existing.config, 'a change of replicas or nodes.count', advice);
  }
  if (changes.length === 0) return;
  throw new UserError(
    `the cluster in ${existing.dataDir} was created ${changes.join(', and ')}. ` +
      'Keep the old value, create another cluster with --data-dir, or delete this one with `kuorum reset`',
  );
}
