/** Coordinated leader election: decides which candidate should hold a Lease, as kube-apiserver does. */
import { rfc3339Micro } from '../../base/time/rfc3339.ts';
import { compareSemver, semverOf, type Semver } from '../../api/meta/semver.ts';
import type { Lease } from '../../api/types/coordination-v1.ts';
import type { LeaseCandidate, LeaseCandidateSpec } from '../../api/types/coordination-v1beta1.ts';
import { oldestEmulationVersion } from '../../api/kinds/coordination/lease-strategy.ts';
import { deepEqual } from '../../api/meta/deep-equal.ts';

/** A stored LeaseCandidate. It always has a spec, because the API refuses one without. */
export type Candidate = LeaseCandidate & { readonly spec: LeaseCandidateSpec };

/** How long a candidate may take to answer a ping. Also the `leaseDurationSeconds` of a new Lease. */
export const answerMs = 5_000;
/** A candidate that has not renewed for this long counts as gone. */
const candidateMs = 30 * 60_000;

export interface ElectionStep {
  /** the candidates to ping; each must then renew its LeaseCandidate to show that it is alive */
  readonly ping: readonly Candidate[];
  /** the new or changed Lease */
  readonly lease?: Lease;
}

const nothing: ElectionStep = { ping: [] };
const zero: Semver = { numbers: [0n, 0n, 0n], prerelease: [] };

const timeOf = (text: string | undefined): number => (text ? Date.parse(text) : -Infinity);

export const isGone = ({ spec, metadata }: Candidate, nowMs: number): boolean =>
  timeOf(spec.renewTime ?? metadata?.creationTimestamp) + candidateMs < nowMs;

/** Returns the strategy of the candidates with the newest binary version; undefined if those candidates disagree. */
function strategyOf(candidates: readonly Candidate[]): string | undefined {
  const binary = ({ spec }: Candidate): Semver => semverOf(spec.binaryVersion) ?? zero;
  const newest = candidates.map(binary).reduce((a, b) => (compareSemver(a, b) < 0 ? b : a), zero);
  const strategies = new Set(
    candidates.filter((each) => compareSemver(binary(each), newest) === 0).map(({ spec }) => spec.strategy),
  );
  return strategies.size === 1 ? [...strategies][0] : undefined;
}

/** Negative if `a` is the better leader: lower emulation version, then lower binary version, then earlier creation. */
function compare(a: Candidate, b: Candidate): number {
  const versions = ({ spec }: Candidate): [Semver, Semver] => [
    semverOf(spec.emulationVersion) ?? zero,
    semverOf(spec.binaryVersion) ?? zero,
  ];
  const [emulatedA, binaryA] = versions(a);
  const [emulatedB, binaryB] = versions(b);
  return (
    compareSemver(emulatedA, emulatedB) ||
    compareSemver(binaryA, binaryB) ||
    timeOf(a.metadata?.creationTimestamp) - timeOf(b.metadata?.creationTimestamp)
  );
}

const bestOf = (candidates: readonly Candidate[]): string | undefined =>
  candidates.filter(({ spec }) => semverOf(spec.emulationVersion) && semverOf(spec.binaryVersion)).toSorted(compare)[0]
    ?.metadata?.name;

function isExpired({ spec }: Lease, nowMs: number): boolean {
  const { renewTime, leaseDurationSeconds: seconds } = spec ?? {};
  return seconds === undefined || timeOf(renewTime) + seconds * 1000 < nowMs;
}

function isNeeded(lease: Lease | undefined, candidates: readonly Candidate[], nowMs: number): boolean {
  const holder = lease?.spec?.holderIdentity;
  if (lease === undefined || !holder || isExpired(lease, nowMs)) return true;
  // also hold an election if a candidate is halfway to counting as gone, because the ping makes it renew
  if (candidates.some(({ spec }) => timeOf(spec.renewTime) + candidateMs / 2 < nowMs)) return true;
  const best = strategyOf(candidates) === oldestEmulationVersion ? bestOf(candidates) : undefined;
  return best !== undefined && best !== holder;
}

/**
 * Makes the best candidate the leader: at once if there is no leader, or else by setting `preferredHolder`, which asks
 * the current holder to step down.
 */
function specFor(lease: Lease | undefined, strategy: string, best: string | undefined, nowMs: number): Lease['spec'] {
  const fresh = { strategy, renewTime: rfc3339Micro(nowMs), leaseDurationSeconds: answerMs / 1000 };
  const elected = best === undefined ? {} : { holderIdentity: best };
  if (lease === undefined) return { ...fresh, ...elected };
  const { preferredHolder: _, acquireTime: __, ...kept } = lease.spec ?? {};
  const holder = kept.holderIdentity;
  if (best === undefined || best === holder) return { ...lease.spec, strategy };
  if (!holder || isExpired(lease, nowMs)) return { ...kept, ...fresh, ...elected };
  return { ...lease.spec, strategy, preferredHolder: best };
}

/**
 * Plans the next step for a Lease and its candidates. First each candidate is pinged, unless it has just renewed its
 * LeaseCandidate. Then the best live candidate becomes the leader.
 */
export function planElection(lease: Lease | undefined, all: readonly Candidate[], nowMs: number): ElectionStep {
  const candidates = all.filter((candidate) => !isGone(candidate, nowMs));
  if (candidates.length === 0 || !isNeeded(lease, candidates, nowMs)) return nothing;
  const isAlive = ({ spec }: Candidate): boolean => timeOf(spec.renewTime) + answerMs > nowMs;
  const owesAnswer = ({ spec }: Candidate): boolean => timeOf(spec.renewTime) < timeOf(spec.pingTime);
  const ping = candidates.filter((each) => !isAlive(each) && !owesAnswer(each));
  if (ping.length > 0) return { ping };
  if (candidates.some((each) => owesAnswer(each) && timeOf(each.spec.pingTime) + answerMs > nowMs)) return nothing;
  const alive = candidates.filter(isAlive);
  const strategy = strategyOf(alive);
  if (strategy === undefined) return nothing;
  const best = strategy === oldestEmulationVersion ? bestOf(alive) : undefined;
  const spec = specFor(lease, strategy, best, nowMs);
  return deepEqual(spec, lease?.spec) ? nothing : { ping, lease: { ...lease, spec } };
}
