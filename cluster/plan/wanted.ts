import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { counted } from '../../base/text/counted.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { missingDnsService } from '../state/config/check-networks.ts';
import { loadDescription } from '../state/config/cluster-config.ts';
import { changedKeys } from '../state/config/config-values.ts';
import { homePath } from '../state/config/home-path.ts';
import { withChoices, type Choices } from '../state/config/with-choices.ts';
import { keptFromFlags, withEdits } from '../state/config/with-edits.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { findState } from '../state/layout/state.ts';
import { onReservedPorts } from '../processes/reserve-ports.ts';
import { originOf, type Origin } from '../state/project/origin.ts';
import { clustersOfFile } from '../state/project/state-home.ts';
import { hasCluster, resolveDataDir } from '../state/folders/linked-folder.ts';
import { fileIn, findFolder, type ClusterPlace, type FoundFolder, type Search } from '../state/project/find-folder.ts';

export interface UpOptions extends ClusterPlace, Choices {
  readonly detach?: boolean;
  readonly dryRun?: boolean;
  readonly unlessGone?: boolean;
}

/** `--port 0` asks for any free port. An existing cluster keeps the port that it has. */
const anyPort = 0;

/** The keys that an existing cluster cannot reset: its identity, its ranges, and its access to an external etcd. */
const permanentKeys = /^(name|port|network\.(service|pod)Cidr|store\.(endpoints|caFile|certFile|keyFile))$/;

/**
 * Returns the folder of the cluster that `up` starts. With --name or --port, it looks only in the current folder,
 * and ignores a cluster in a parent folder.
 */
export const folderToStart = (options: UpOptions, search: Search = 'project'): FoundFolder =>
  findFolder(options, (options.name ?? options.port) === undefined ? search : 'here');

/** The desired cluster, as a CLI command or a caller of the library describes it. */
export interface Wanted {
  readonly config: ClusterConfig;
  /** the file that the configuration comes from */
  readonly origin?: Origin;
  /** the store snapshot from which a new cluster is restored */
  readonly snapshot?: string | undefined;
}

interface WantedByUser extends Wanted {
  readonly origin: Origin;
  /** messages for the user: warnings, and which file and flags are in effect */
  readonly notes: readonly string[];
}

type Described = Pick<FoundFolder, 'file' | 'description'>;

/**
 * Returns the configuration file to use: the one that `-f` names, or else the one used at the cluster's last start. If
 * `place` already holds that file's parsed content, the result includes it.
 */
function fileOf(options: UpOptions, place: FoundFolder, last: string | undefined, isNew: boolean): Described {
  const lastPath = last === undefined ? undefined : resolve(place.folder, last);
  const named = options.file ?? (lastPath && existsSync(lastPath) ? relative('.', lastPath) : undefined);
  if (named !== undefined) {
    const isRead = place.file !== undefined && homePath(place.file) === homePath(named);
    return { file: named, description: isRead ? place.description : undefined };
  }
  if (place.file !== undefined || options.dataDir === undefined) return place;
  const file = fileIn(resolve('.'));
  const description = loadDescription(file);
  return isNew || resolveDataDir(description.config.dataDir) === resolveDataDir(place.folder)
    ? { file, description }
    : {};
}

/** Returns a note for each file of the current folder that the user may have meant to name cluster.yaml. */
const misnamedFileNotes = (): string[] =>
  ['cluster.yml', 'Cluster.yaml', 'cluster.YAML', 'cluster.yaml.txt']
    .filter((name) => existsSync(name))
    .map((name) => `${name} is not read. If it is for Kuorum, rename it to cluster.yaml, or add -f ${name}`);

/** Returns a note if `dataDir` in the file starts a new cluster, although the project already has one. */
function formerClusterNotes(file: string, dataDir: string): string[] {
  const own = join(dirname(file), '.kuorum');
  const former = [own, ...clustersOfFile(file)].find((each) => hasCluster(each) && resolveDataDir(each) !== dataDir);
  if (former === undefined) return [];
  const edit = former === own ? `remove dataDir from ${file}` : `set dataDir in ${file} to that folder`;
  return [`This is a new, empty cluster in ${dataDir}. The cluster in ${former} keeps its data; ${edit} to use it`];
}

/**
 * In a cluster of several machines, the `replicas` setting cannot change, so --replicas accepts only its stored value.
 * Returns a note if --replicas repeats that value although this machine has more or fewer replicas.
 */
function unusedReplicasNotes(existing: ClusterConfig | undefined, { replicas }: UpOptions): string[] {
  if (existing?.machines === undefined || replicas !== existing.replicas) return [];
  const own = layoutOf(existing).replicas.length;
  if (own === replicas) return [];
  return [
    `--replicas has no effect in a cluster of several machines: this machine keeps ${counted(own, 'replica')}. ` +
      'Use `kuorum invite --replica` and `kuorum machine remove`',
  ];
}

/**
 * Returns the configuration that `up` should apply. Flags override cluster.yaml. An existing cluster keeps its
 * settings, except for the keys that were edited in the file since the cluster's last start.
 */
export function wantedFor(options: UpOptions, place: FoundFolder, dataDir: string): WantedByUser {
  const existing = findState(dataDir)?.config;
  const last = originOf(dataDir);
  const folder = dataDir === place.folder ? (last.links ?? dataDir) : place.folder;
  const { file, description } = fileOf(options, { ...place, folder }, last.file, existing === undefined);
  const now = description ?? loadDescription(file);
  const isWhole = existing === undefined || (options.file !== undefined && last.given === undefined);
  const lastPath = isWhole || options.file !== undefined ? undefined : last.file && resolve(folder, last.file);
  const goneFile = lastPath && !existsSync(lastPath) ? relative('.', lastPath) : undefined;
  // the other file may be meant for another cluster: applying it could remove nodes, or drop an encryption key
  const isOtherFile = goneFile !== undefined && changedKeys(last.given ?? {}, now.given).length > 0;
  const isKept = file === undefined || isOtherFile;
  const edited = isWhole ? now.config : isKept ? existing : withEdits(existing, last.given, now);
  const port = options.port === anyPort ? undefined : options.port;
  const config = withChoices({ ...edited, dataDir }, { ...options, port }, 'flags', existing === undefined);
  const missing = missingDnsService(config);
  const warnings = missing === undefined ? [] : [`Warning: ${missing.what}. ${missing.next}`];
  warnings.push(...unusedReplicasNotes(existing, options));
  // warn of misnamed files only if the user has not chosen a file with -f, now or at the last start
  if (options.file === undefined && file === place.file && fileIn('.') === undefined)
    warnings.push(...misnamedFileNotes());
  if (file === undefined) {
    const { given = {} } = last;
    const keys = existing === undefined ? '' : Object.keys(given).join(', ');
    const needed = Object.keys(given).filter((key) => permanentKeys.test(key));
    const next =
      needed.length === 0
        ? 'An empty cluster.yaml resets them'
        : `A new cluster.yaml must repeat ${needed.join(', ')}, and resets those that it leaves out`;
    const gone = `The cluster keeps the settings of a file that is gone: ${keys}. ${next}`;
    return { config, origin: { given }, notes: keys === '' ? warnings : [...warnings, gone] };
  }
  if (isOtherFile) {
    const note = `Warning: ${goneFile} is gone, and the cluster keeps its settings. To use ${file} instead, add -f ${shellQuote(file)}`;
    return { config, origin: { given: last.given }, notes: [...warnings, note] };
  }
  if (goneFile !== undefined) warnings.push(`Warning: ${goneFile} is gone, so ${file} now configures this cluster`);
  const kept = keptFromFlags(config, now.given, options);
  const notes = [
    ...warnings,
    ...(existing === undefined && options.dataDir === undefined ? formerClusterNotes(file, dataDir) : []),
    ...(kept.length > 0
      ? [
          `Earlier flags of up or scale still override ${file}: ${kept.join(', ')}. To change them, pass the flags again or edit those keys`,
        ]
      : []),
    ...(place.file !== undefined && homePath(place.file) !== homePath(file)
      ? [`This cluster is configured by ${file}. To use ${place.file} instead, add -f ${shellQuote(place.file)}`]
      : []),
  ];
  return { config, origin: { file: relative(folder, homePath(file)), given: now.given }, notes };
}

/**
 * Returns the origin to save with a `kuorum scale`. It marks earlier edits of the same numbers in cluster.yaml as
 * applied, so that the next `up` does not undo the more recent change.
 */
export function originAfterScale(dataDir: string, { replicas, nodes }: Choices): Origin {
  try {
    const { links = dataDir, file, given } = originOf(dataDir);
    if (file === undefined || given === undefined) return {};
    const now = loadDescription(resolve(links, file)).given;
    const keys = [...(replicas === undefined ? [] : ['replicas']), ...(nodes === undefined ? [] : ['nodes.count'])];
    return { given: { ...given, ...Object.fromEntries(keys.map((key) => [key, now[key]])) } };
  } catch {
    return {}; // `scale` also works while the file is missing or invalid
  }
}

/** Assigns free ports to a new cluster if the user passed `--port 0`. */
export const onWantedPorts = (config: ClusterConfig, { port }: UpOptions): ClusterConfig | Promise<ClusterConfig> =>
  port === anyPort && findState(config.dataDir) === undefined ? onReservedPorts(config) : config;
