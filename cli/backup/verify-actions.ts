import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { print } from '../../base/print.ts';
import { kindOfDirectory, verifyDirectory, type VerifyReport } from '../../store/etcd/verify/verify-directory.ts';
import { faultText, type Fault } from '../../store/etcd/verify/fault.ts';
import type { StoreState } from '../../store/etcd/state-machine/store-state.ts';
import { UserError, throwUserError } from '../../base/user-error.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { counted } from '../../base/text/counted.ts';
import { colors as pc } from '../colors.ts';
import {
  everStarted,
  lostReplicas,
  fenceRefusal,
  replicaRoles,
  runningComponents,
  unfinishedText,
} from '../../cluster/cluster.ts';
import { danglingLinkFault, suggestFolder, etcdFolderOf, findState, requireOwnStore } from '../../cluster/files.ts';
import type { Layout, ReplicaPlace } from '../../cluster/files.ts';
import { foreignData } from './foreign-data.ts';

interface Target {
  readonly name: string;
  readonly directory: string;
  /** returns why the replica will refuse to start, judging by the report on its data. Undefined if it will start */
  readonly refusal?: (report: VerifyReport) => string | undefined;
  /** why the data of a replica that has run before is missing */
  readonly absence?: string | undefined;
}

/** Returns why `kuorum up` would refuse the data. Even intact data is refused if it belongs to another replica. */
function refusalOf(layout: Layout, replica: ReplicaPlace, { identity, removed, state }: VerifyReport) {
  if (identity === undefined || state === undefined || replicaRoles(layout)[replica.name] === 'joins') return undefined;
  if (removed === true) return 'this member was removed from the cluster';
  return fenceRefusal(layout, identity) ?? foreignData(layout, replica, { identity, state });
}

/** Returns what to verify: the replicas that have or had data, or `directory` itself if it holds no cluster. */
function targetsIn(directory: string): Target[] {
  if (statSync(directory, { throwIfNoEntry: false })?.isFile() === true) {
    const command = `kuorum snapshot status ${shellQuote(directory)}`;
    throw new UserError(`${directory} is a file, not a data directory. Verify a backup with \`${command}\``);
  }
  const layout = findState(directory);
  if (layout === undefined) return [{ name: directory, directory }];
  requireOwnStore(layout.config, '`kuorum verify`');
  if (runningComponents(layout).some((component) => layout.replicas.some(({ name }) => name === component))) {
    throw new UserError('only the data of a stopped cluster can be verified. Stop it first with `kuorum down`');
  }
  const unfinished = unfinishedText(layout);
  if (unfinished !== undefined) throw new UserError(unfinished);
  const lost = lostReplicas(layout, everStarted(layout));
  const lossText = 'its data is lost. Restore it, or run `kuorum up`, which heals the replica or says what to do';
  return layout.replicas
    .map((replica): Target => ({
      name: replica.name,
      directory: replica.dir,
      absence: lost.includes(replica) ? lossText : danglingLinkFault(replica.dir),
      refusal: (report) => refusalOf(layout, replica, report),
    }))
    .filter(({ directory, absence }) => existsSync(directory) || absence !== undefined);
}

interface Loaded {
  readonly place: Target;
  readonly clusterId: string | undefined;
  readonly state: StoreState;
  readonly commitRevision: number;
}

/** Finds members that belong to another cluster, and members whose data differs at the same revision. */
function differences(loaded: readonly Loaded[]): Fault[] {
  const [first, ...others] = loaded;
  if (first === undefined) return [];
  return others.flatMap(({ place, clusterId, state, commitRevision }) => {
    if (clusterId !== first.clusterId) {
      const what = `it belongs to cluster ${clusterId}, but ${first.place.name} belongs to cluster ${first.clusterId}`;
      return [{ file: place.directory, what }];
    }
    // hashes are comparable only after the same compaction
    const peer = loaded.find(
      (each) => each.clusterId === clusterId && each.state.mvcc.compactRevision === state.mvcc.compactRevision,
    )!;
    if (peer.place === place) return [];
    const revision = Math.min(commitRevision, peer.commitRevision);
    if (revision < Math.max(2, state.mvcc.compactRevision)) return [];
    if (state.mvcc.hash(revision).hash === peer.state.mvcc.hash(revision).hash) return [];
    return [
      { file: place.directory, what: `its data at revision ${revision} differs from that of ${peer.place.name}` },
    ];
  });
}

/** Like `differences`, but compares with a member that most others agree with, so that it blames the minority. */
function fewestDifferences(loaded: readonly Loaded[]): Fault[] {
  let fewest = differences(loaded);
  for (const reference of loaded.slice(1)) {
    if (fewest.length <= 1) break;
    const found = differences([reference, ...loaded.filter((each) => each !== reference)]);
    if (found.length < fewest.length) fewest = found;
  }
  return fewest;
}

function show(
  name: string,
  { lines, faults, notCompared }: Pick<VerifyReport, 'lines' | 'faults' | 'notCompared'>,
): void {
  print(pc.bold(name));
  for (const line of lines) print(`  ${line}`);
  for (const fault of faults) print(`  ${pc.red('damaged')}: ${faultText(fault)}`);
  if (faults.length > 0) return;
  if (notCompared === undefined) print(`  ${pc.green('sound')}`);
  else print(`  ${pc.yellow('no fault found')}, but the log could not be compared with the store: ${notCompared}`);
}

function refusalFault({ name, directory, refusal }: Target, report: VerifyReport): Fault[] {
  const why = refusal?.(report);
  if (why === undefined) return [];
  const what = `${why}, so it will not start. Replace it with \`kuorum replace ${name}\`, or run \`kuorum recover\` if no majority is sound`;
  return [{ file: directory, what }];
}

/**
 * Verifies the data of one member, or of each replica of a cluster, and prints the results. Throws a UserError if it
 * finds damage.
 */
export async function verify(directory: string): Promise<void> {
  const targets = targetsIn(directory);
  const loaded: Loaded[] = [];
  let faults = 0;
  for (const place of targets) {
    if (place.absence !== undefined) {
      show(place.name, { lines: [], faults: [{ file: place.directory, what: place.absence }] });
      faults++;
      continue;
    }
    const kind = etcdFolderOf(place.directory) === undefined ? kindOfDirectory(place.directory) : undefined;
    if (kind === undefined) {
      const expectedPaths = join(place.directory, '{store,raft,wal,current}');
      const why = suggestFolder(place.directory) ?? `no ${expectedPaths}`;
      throw new UserError(`${place.directory} contains neither a cluster nor the data of a member (${why})`);
    }
    const report = await verifyDirectory(place.directory, kind).catch(throwUserError);
    const found = [...report.faults, ...refusalFault(place, report)];
    show(place.name, { ...report, faults: found });
    faults += found.length;
    const { identity, state } = report;
    if (state === undefined) continue;
    const { commitRevision = state.mvcc.revision } = report;
    loaded.push({ place, clusterId: identity?.clusterId, state, commitRevision });
  }
  if (targets.length === 0) throw new UserError(`no replica of the cluster in ${directory} has data`);
  const different = fewestDifferences(loaded);
  for (const fault of different) print(`${pc.red('damaged')}: ${faultText(fault)}`);
  faults += different.length;
  if (faults > 0) throw new UserError(`found ${counted(faults, 'problem')} in ${directory}`);
}
