import { UserError } from '../../base/user-error.ts';
import { linkName } from '../state/config/machine-table.ts';
import { fleetName, routerName, type Layout } from '../state/layout/layout.ts';
import { pausedText } from '../state/layout/component-names.ts';
import { outageAdvice, restartObstacle } from '../members/majority.ts';
import { staysLearner, votersElsewhere } from '../members/replica-roles.ts';
import type { Observed } from './observe.ts';
import type { Plan } from './plan.ts';
import type { Step } from './steps/steps.ts';

export interface UpgradePlanInput {
  /** the replica that is the store's current leader */
  readonly leader: string | undefined;
  /** the healthy replicas of other machines */
  readonly reached?: readonly string[];
  /**
   * the replicas that the store lists as voters. After an interrupted promotion, the table of machines still lists some
   * of them as learners
   */
  readonly voting?: readonly string[];
  /** if true, a replica restarts even if the remaining ones have no quorum */
  readonly allowsOutage: boolean;
}

/**
 * Returns the steps that restart all outdated components: those whose build differs from this program's. Replicas
 * restart first, because kubelets must not be newer than API servers. The leader is the last replica to restart, so
 * that the leadership moves only once. Stopped components stay down.
 */
export function planUpgrade(layout: Layout, observed: Observed, input: UpgradePlanInput): Plan {
  const { leader, reached = [], voting = [], allowsOutage } = input;
  const { processes, members, outdated, dueCertificates } = observed;
  const paused = Object.keys(processes).filter((name) => processes[name] === 'paused');
  if (paused.length > 0) throw new UserError(`Nothing was changed: ${paused.map(pausedText).join('. ')}`);
  const replicas = layout.replicas.map(({ name }) => name);
  const leaving = replicas.find((name) => members[name] === 'leaves');
  if (leaving !== undefined) throw new UserError(`the removal of ${leaving} was interrupted. First run \`kuorum up\``);
  const isVoter = (name: string): boolean => !staysLearner(layout) && [undefined, 'lost'].includes(members[name]);
  const voters = [...new Set([...replicas.filter(isVoter), ...votersElsewhere(layout), ...voting])];
  const running = voters.filter((name) => processes[name] === 'running' || reached.includes(name));
  const leaderLast = replicas.toSorted((a, b) => Number(a === leader) - Number(b === leader));
  const first = [...leaderLast, linkName, 'front', routerName];
  const order = [...new Set([...first, ...outdated])].filter((name) => outdated.includes(name));
  const hasNodes = [fleetName, ...layout.nodes.map(({ name }) => name)].some((name) => order.includes(name));
  if (hasNodes && processes['front'] !== 'running')
    throw new UserError(
      'Nothing was changed: nodes cannot restart without the balancer. First run `kuorum start balancer`',
    );
  for (const name of allowsOutage ? [] : order) {
    const obstacle = restartObstacle(layout, name, voters, running);
    if (obstacle !== undefined) throw new UserError(`Nothing was changed: ${obstacle}. ${outageAdvice(voters)}`);
  }
  const restarts = order.map((component): Step => ({
    do: 'restart',
    component,
    leads: component === leader,
    allowsOutage,
  }));
  const certificates: Step[] = dueCertificates.length > 0 ? [{ do: 'certificates', names: dueCertificates }] : [];
  return {
    wanted: { config: layout.config },
    steps: restarts.length === 0 ? [] : [...certificates, { do: 'kubeconfig' }, ...restarts, { do: 'objects' }],
    notes: [],
    stopped: [],
    ranBefore: true,
    voters,
    isNew: false,
  };
}
