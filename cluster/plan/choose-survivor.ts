import { rfc3339 } from '../../base/clock.ts';
import { type Survivor, bestSurvivor } from '../../store/etcd/member/member.ts';
import { counted } from '../../base/text/counted.ts';

/** The result of reading a member's data directory. */
export interface Finding {
  /** a name such as `replica-1`, or the directory */
  readonly name: string;
  /** the member's data, or the reason why it is unusable */
  readonly found: Survivor | string;
}

export interface SurvivorChoice {
  /** the member to recover from; undefined if recovery is impossible or not needed, and the report then says why */
  readonly base: Survivor | undefined;
  /** lines for the user */
  readonly report: readonly string[];
}

const quorumOf = (count: number): number => Math.floor(count / 2) + 1;

/** Returns `entry 7` or `entries 7 to 9`. */
const span = (what: [string, string], from: number, to: number): string =>
  from === to ? `${what[0]} ${from}` : `${what[1]} ${from} to ${to}`;
const entries: [string, string] = ['entry', 'entries'];
const revisions: [string, string] = ['revision', 'revisions'];

const differs = ({ differing, memberId }: Survivor): boolean => differing.includes(memberId);

function describe({ name, found }: Finding): string[] {
  if (typeof found === 'string') return [`  ${name}: unusable: ${found}`];
  const { memberId, log, commit, commitRevision, lastRevision } = found;
  return [
    `  ${name}: member ${memberId}, last written at ${rfc3339(log.writtenAtMs)}`,
    `    last log entry ${log.lastIndex} (term ${log.lastTerm}), known to be committed up to entry ${commit}`,
    `    store revision ${lastRevision} with all entries, ${commitRevision} with only the committed ones`,
    ...(differs(found) ? ['    its data differs from that of the majority (alarm CORRUPT)'] : []),
  ];
}

export const survivorsOf = (findings: readonly Finding[]): Survivor[] =>
  findings.flatMap(({ found }) => (typeof found === 'string' ? [] : [found]));

/**
 * True if the remaining members have no quorum, either in the committed configuration or in the last configuration in
 * their logs.
 */
function quorumLost({ commitConfState, confState }: Survivor, left: ReadonlySet<string>): boolean {
  return [commitConfState, confState]
    .flatMap(({ voters, votersOutgoing }) => [voters, votersOutgoing])
    .some((half) => half.length > 0 && half.filter((id) => left.has(id)).length < quorumOf(half.length));
}

function losses(base: Survivor, baseName: string, left: ReadonlySet<string>): string[] {
  const { log, commit, commitRevision, lastRevision, confState, members, memberId } = base;
  const nameOf = (id: string): string => `${members.get(id)?.name || 'a member that never started'} (${id})`;
  const named = (ids: readonly string[]): string => ids.map(nameOf).sort().join(', ');
  const others = [...members.keys()].filter((id) => id !== memberId);
  const gone = others.filter((id) => !left.has(id));
  const tailRevisions = lastRevision === commitRevision ? '' : `, ${span(revisions, commitRevision + 1, lastRevision)}`;
  const tail =
    log.lastIndex === commit
      ? []
      : [
          `  Kept, although possibly never committed: ${span(entries, commit + 1, log.lastIndex)}${tailRevisions}.`,
          '  The lost members may have had other entries in their place.',
        ];
  return [
    `What may be lost: writes after revision ${commitRevision} (log entry ${commit}) that only ${named(gone) || 'the other members'} received.`,
    '  It is unknown how many such writes exist. All earlier writes are safe.',
    ...tail,
    `What happens next: ${baseName} becomes the only member of the cluster, which had ${counted(confState.voters.length, 'voter')}.`,
    `  Permanently removed, and refused if they ever start again: ${named(others)}.`,
  ];
}

/**
 * Groups the members by cluster ID, and returns the most up-to-date member of a group that has a quorum. Members can
 * belong to different clusters, for example after an interrupted restore.
 */
function workingCluster(all: readonly Survivor[]): Survivor | undefined {
  const clusters = [...new Set(all.map(({ clusterId }) => clusterId))];
  const members = clusters.map((id) => all.filter(({ clusterId }) => clusterId === id));
  const left = (group: readonly Survivor[]): Set<string> => new Set(group.map(({ memberId }) => memberId));
  return bestSurvivor(members.find((group) => !quorumLost(bestSurvivor(group)!, left(group))) ?? []);
}

const foreignMemberLines = ({ clusterId }: Survivor, findings: readonly Finding[]): string[] =>
  findings.flatMap(({ name, found }) =>
    typeof found === 'string' || found.clusterId === clusterId
      ? []
      : [`${name} belongs to cluster ${found.clusterId}, not to ${clusterId}: replace it with a new member.`],
  );

/** No write follows the alarm CORRUPT, so a sound member that has recorded the alarm lacks nothing. */
function soundSurvivor(all: readonly Survivor[]): Survivor | undefined {
  const best = bestSurvivor(all);
  if (best === undefined || !differs(best)) return best;
  return bestSurvivor(all.filter((each) => each.differing.includes(best.memberId) && !differs(each))) ?? best;
}

/** Chooses the member to recover from. Also returns the report that `kuorum recover` prints before any change. */
export function chooseSurvivor(findings: readonly Finding[]): SurvivorChoice {
  const found = ['Surviving data:', ...findings.flatMap(describe), ''];
  const all = survivorsOf(findings);
  const base = soundSurvivor(all);
  if (base === undefined) return { base, report: [...found, 'No member has usable data. Restore a backup instead.'] };
  const working = workingCluster(all.filter(({ isRejected }) => !isRejected));
  if (working !== undefined) {
    const voters = counted(working.confState.voters.length, 'voter');
    const text = `A quorum of the ${voters} survives, so no data is lost and no recovery is needed. Start these members.`;
    return { base: undefined, report: [...found, text, ...foreignMemberLines(working, findings)] };
  }
  const foreign = all.find(({ clusterId }) => clusterId !== base.clusterId);
  if (foreign !== undefined) {
    const text = `${foreign.dataDir} belongs to cluster ${foreign.clusterId}, but ${base.dataDir} to ${base.clusterId}. Name only members of one cluster.`;
    return { base: undefined, report: [...found, text] };
  }
  const left = new Set(all.map(({ memberId }) => memberId));
  const name = findings.find(({ found: one }) => one === base)!.name;
  const warnings = [
    base.isRejected &&
      `Another member said that ${name} was removed. Stop that member's cluster first: its later writes are lost.`,
    differs(base) &&
      `The alarm CORRUPT says that the data of ${name} is wrong, and the recovery clears that alarm. Instead, you can restore a backup, or move this data away and recover from another member.`,
  ].filter((text) => text !== false);
  return { base, report: [...found, ...warnings, ...losses(base, name, left)] };
}

export const highestTermOf = (findings: readonly Finding[]): number =>
  Math.max(0, ...survivorsOf(findings).map(({ log }) => log.hardState.term));
