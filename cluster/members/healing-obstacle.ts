import type { MemberDescription } from '../../store/etcd/services/describe.ts';

/** A running replica's report about itself and the cluster's members. */
export type MemberView = Pick<MemberDescription, 'name' | 'role' | 'term' | 'errors' | 'members'>;

/**
 * Returns why the `damaged` members must not be replaced now, or undefined if replacing them is safe. The healthy
 * voters must be a majority of all voters (counting the damaged ones). Then they hold every acknowledged write, and
 * stay a majority as each damaged member is removed.
 */
export function healingObstacle(views: readonly MemberView[], damaged: readonly string[]): string | undefined {
  const leader = views.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0];
  if (leader === undefined) return 'the other replicas have no leader';
  if (leader.errors.length > 0) return `the store reports ${leader.errors.join(', ')}`;
  const voters = leader.members.filter(({ learner }) => !learner).map(({ name }) => name);
  const isHealthy = (voter: string): boolean =>
    views.some(({ name, term, errors }) => name === voter && term === leader.term && errors.length === 0);
  const healthy = voters.filter(isHealthy);
  if (healthy.length <= voters.length / 2) return `only ${healthy.length} of ${voters.length} members are healthy`;
  const absent = voters.filter((name) => !isHealthy(name) && !damaged.includes(name));
  return absent.length === 0
    ? undefined
    : `the store accepts no new member without ${absent.join(' and ')} being healthy`;
}
