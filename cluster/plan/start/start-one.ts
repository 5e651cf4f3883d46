import { sleep, systemClock } from '../../../base/clock.ts';
import { lowLimits } from '../../../base/system/limit-checks.ts';
import { longWaits } from '../../../base/time/long-wait.ts';
import { UserError } from '../../../base/user-error.ts';
import { checkMajorityLeft, lossText, lostReplicas } from '../../members/lost-replicas.ts';
import { missingMajority } from '../../members/majority.ts';
import { replicaRoles, votersOf, refuseRemovedReplica } from '../../members/replica-roles.ts';
import { withAdminClient } from '../../state/pki/admin-client.ts';
import { nodeCheck } from './readiness.ts';
import { dueCertificates, ensurePki } from '../../state/pki/cluster-pki.ts';
import { renewKubeconfigs } from '../../state/kubeconfig/merged-contexts.ts';
import { apiReadiness } from '../../members/status/api-readiness.ts';
import { balancerReadiness } from './balancer-readiness.ts';
import { exitMessage } from '../../processes/exit-message.ts';
import { linkName, refuseRemoved } from '../../state/config/machine-table.ts';
import { type Layout, allReplicas } from '../../state/layout/layout.ts';
import { latestLayout } from '../../state/layout/state.ts';
import { linkReadiness } from '../../processes/other-machines.ts';
import { lastLogLines, logBytesOf, logFileOf, runningComponents, stateOf } from '../../processes/processes.ts';
import { startComponent } from '../../processes/real-nodes.ts';
import { plainName } from '../../state/layout/component-names.ts';

/** Long enough for a busy machine. If the process exits, the wait fails at once instead of timing out. */
const readyTimeoutMs = 180_000;
const pollMs = 100;

export interface Start {
  readonly component: string;
  readonly atMs: number;
  /** the size of the component's log file before the start, so that older lines can be skipped */
  readonly logBytes: number;
  /** resolves once the component's process is running. For a node, Linux namespaces may have to be created first */
  readonly begun: Promise<void>;
}

/** Returns a `Start` for a component that is already running, so that the caller can wait for its readiness. */
export function runningStart(layout: Layout, component: string): Start {
  const logBytes = logBytesOf(layout, component);
  return { component, atMs: systemClock.monotonicMs(), logBytes, begun: Promise.resolve() };
}

export function startNow(layout: Layout, component: string): Start {
  const start = runningStart(layout, component);
  const begun = startComponent(layout, component);
  begun.catch(() => {}); // the caller handles the error
  return { ...start, begun };
}

/** Returns a line for each limit of `ulimit` that may have made a start fail. */
const limitLines = (): string =>
  lowLimits()
    .map((text) => `\nLikely cause: ${text}`)
    .join('');

/** Returns an error with the component's exit message, or with the last lines of its log. */
function whyEnded(layout: Layout, { component, logBytes }: Start): UserError {
  const lines = lastLogLines(layout, component, 8, logBytes);
  const path = logFileOf(layout, component);
  const exitText = exitMessage(lines);
  if (exitText !== undefined)
    return new UserError(`${exitText.startsWith(component) ? '' : `${component}: `}${exitText} (log: ${path})`);
  return new UserError(
    `${plainName(component)} exited while starting. Run \`kuorum doctor\` to find the cause. Last lines of ${path}:\n  ${lines.join('\n  ')}${limitLines()}`,
  );
}

/** Polls `ready` until it reports no problem (undefined). If the process exits, throws with its last log output. */
export const untilReady = (layout: Layout, start: Start, ready: () => Promise<string | undefined>): Promise<number> =>
  longWaits.during(`${plainName(start.component)} to become ready`, pollUntilReady(layout, start, ready));

async function pollUntilReady(layout: Layout, start: Start, ready: () => Promise<string | undefined>): Promise<number> {
  const { component, atMs } = start;
  await start.begun;
  const latest = latestLayout(layout);
  let problem: string | undefined;
  while (systemClock.monotonicMs() - atMs < readyTimeoutMs) {
    if (stateOf(layout, component).state === 'stopped') throw whyEnded(layout, start);
    // another machine may have removed this one from the cluster meanwhile
    if (layout.config.machines !== undefined) refuseRemoved(latest().config);
    problem = await ready();
    if (problem === undefined) return systemClock.monotonicMs() - atMs;
    await sleep(pollMs);
  }
  throw new UserError(
    `${plainName(component)} was not ready after ${readyTimeoutMs / 1000} s (${problem ?? ''}); see \`kuorum logs ${component}\` and \`kuorum doctor\`${limitLines()}`,
  );
}

/** Starts a stopped component. Refuses a replica that has lost its data. */
export async function beginStart(layout: Layout, component: string): Promise<Start> {
  const lost = lostReplicas(layout);
  const own = lost.find(({ name }) => name === component);
  if (own !== undefined) {
    checkMajorityLeft(
      layout,
      lost.map(({ name }) => name),
      votersOf(layout),
    );
    throw new UserError(lossText(layout, own));
  }
  refuseRemovedReplica(layout, component);
  if (replicaRoles(layout)[component] === 'leaves') {
    throw new UserError(`the removal of ${component} was interrupted. Run \`kuorum up\``);
  }
  refuseRemoved(layout.config);
  await ensurePki(layout, true, dueCertificates(layout, layout, runningComponents(layout).length > 0));
  renewKubeconfigs(layout);
  const start = startNow(layout, component);
  await start.begun;
  return start;
}

/** Waits until this component is ready. Resolves with the milliseconds since its start. */
export async function endStart(layout: Layout, start: Start): Promise<number> {
  const replica = layout.replicas.find(({ name }) => name === start.component);
  if (replica) return untilReady(layout, start, () => apiReadiness(layout, replica.apiPort));
  if (start.component === linkName) return untilReady(layout, start, () => Promise.resolve(linkReadiness(layout)));
  if (start.component === 'front') {
    return untilReady(layout, start, () => balancerReadiness(layout.config.port, stateOf(layout, 'front').pid));
  }
  // without an API server, the node's readiness cannot be checked
  const isNode = layout.nodes.some(({ name }) => name === start.component);
  if (!isNode || missingMajority(layout) !== undefined) return systemClock.monotonicMs() - start.atMs;
  const servers = allReplicas(layout).map(({ apiUrl }) => apiUrl);
  return withAdminClient(layout, servers, 'kuorum-start', (client) =>
    untilReady(layout, start, nodeCheck(layout, client, start.component)),
  );
}

export const startOne = async (layout: Layout, component: string): Promise<number> =>
  endStart(layout, await beginStart(layout, component));
