import t from 'tap';
import { rfc3339Micro } from '../../base/time/rfc3339.ts';
import type { LeaseSpec } from '../../api/types/coordination-v1.ts';
import type { LeaseCandidateSpec } from '../../api/types/coordination-v1beta1.ts';
import { planElection, type Candidate } from './plan-election.ts';

const now = 1_800_000_000_000;
const ago = (seconds: number): string => rfc3339Micro(now - seconds * 1000);
const strategy = 'OldestEmulationVersion';

const candidate = (name: string, spec: Partial<LeaseCandidateSpec> = {}): Candidate => ({
  metadata: { name, creationTimestamp: ago(60) },
  spec: { leaseName: 'l', strategy, binaryVersion: '1.37.0', emulationVersion: '1.37.0', renewTime: ago(1), ...spec },
});
const older = { emulationVersion: '1.36.0' };
const quiet = { renewTime: ago(20) };
const held = (by: string, spec: LeaseSpec = {}): LeaseSpec => ({
  holderIdentity: by,
  strategy,
  leaseDurationSeconds: 15,
  renewTime: ago(1),
  ...spec,
});

interface Case {
  readonly title: string;
  readonly lease?: LeaseSpec;
  readonly candidates: readonly Candidate[];
  readonly ping?: readonly string[];
  readonly wanted?: LeaseSpec;
}

const cases: readonly Case[] = [
  { title: 'no candidates', candidates: [] },
  {
    title: 'a new candidate without a renewTime is pinged',
    candidates: [{ ...candidate('a'), spec: { leaseName: 'l', strategy, binaryVersion: '1.37.0' } }],
    ping: ['a'],
  },
  {
    title: 'the first candidate leads at once',
    candidates: [candidate('a')],
    wanted: { holderIdentity: 'a', strategy },
  },
  {
    title: 'the oldest emulated version leads',
    candidates: [candidate('a'), candidate('b', older)],
    wanted: { holderIdentity: 'b' },
  },
  {
    title: 'among candidates of equal versions, the one created first leads',
    candidates: [{ ...candidate('a'), metadata: { name: 'a', creationTimestamp: ago(1) } }, candidate('b')],
    wanted: { holderIdentity: 'b' },
  },
  { title: 'nothing changes if the best candidate leads', lease: held('a'), candidates: [candidate('a', quiet)] },
  {
    title: 'all candidates are pinged before the leader changes',
    lease: held('a'),
    candidates: [candidate('a', quiet), candidate('b', { ...older, ...quiet })],
    ping: ['a', 'b'],
  },
  {
    title: 'nothing changes while a pinged candidate still has time to answer',
    lease: held('a'),
    candidates: [candidate('a'), candidate('b', { ...older, ...quiet, pingTime: ago(2) })],
  },
  {
    title: 'the current leader is asked to yield to a better candidate',
    lease: held('a'),
    candidates: [candidate('a'), candidate('b', older)],
    wanted: { holderIdentity: 'a', preferredHolder: 'b' },
  },
  {
    title: 'a candidate that did not answer its ping does not lead',
    lease: held('b', { renewTime: ago(20) }),
    candidates: [candidate('a'), candidate('b', { ...older, ...quiet, pingTime: ago(9) })],
    wanted: { holderIdentity: 'a' },
  },
  {
    title: 'with a third-party strategy, the Lease gets the strategy but no holder',
    candidates: [candidate('a', { strategy: 'a.io/b' })],
    wanted: { strategy: 'a.io/b', holderIdentity: undefined },
  },
  {
    title: 'nothing changes if candidates of one version want different strategies',
    candidates: [candidate('a'), candidate('b', { strategy: 'a.io/b' })],
  },
  { title: 'stale candidates are ignored', candidates: [candidate('a', { renewTime: ago(3600) })] },
];

void t.test('planElection pings the candidates, and chooses the leader among those that respond', (t) => {
  for (const { title, lease, candidates, ping = [], wanted } of cases) {
    const step = planElection(lease && { spec: lease }, candidates, now);
    t.strictSame(
      step.ping.map(({ metadata }) => metadata?.name),
      ping,
      title,
    );
    if (wanted === undefined) t.equal(step.lease, undefined, title);
    else t.match(step.lease?.spec, wanted, title);
  }
  t.end();
});
