import { sleep, systemClock } from '../../base/clock.ts';
import { killIfThere } from '../../base/system/send-signal.ts';
import { UserError } from '../../base/user-error.ts';
import { plainName } from '../state/layout/component-names.ts';
import type { Layout } from '../state/layout/layout.ts';
import { forgetCopiedRuns } from './copied-runs.ts';
import { buildOf, endRestarts, hasNoClients, noteEnd, stateOf, untilGone } from './processes.ts';
import { namespacesOf } from './real-nodes.ts';

/** Sends signals to components. If the component is a node with real containers, all its processes get the signal. */

/** First forgets run files copied from another cluster. The cluster's lock would do that, but signals skip the lock. */
function ownInitOf(layout: Layout, component: string) {
  forgetCopiedRuns(layout.dataDir);
  return namespacesOf(layout).initOf(component);
}

function pidOf(layout: Layout, component: string): number {
  const { pid } = stateOf(layout, component);
  if (pid !== undefined) return pid;
  const name = plainName(component);
  throw new UserError(`${name} is not running; start it with \`kuorum start ${name}\``);
}

/** Kills a component's own process, but no containers. Records `why` first, so that its end is not seen as a crash. */
export async function killProcess(
  layout: Layout,
  component: string,
  why: { killed: true } | { isStopping: true },
): Promise<number> {
  const isPaused = stateOf(layout, component).state === 'paused';
  endRestarts(layout, component);
  const pid = pidOf(layout, component);
  noteEnd(layout, component, why);
  killIfThere(pid);
  await untilGone(pid); // wait, because the caller may restart the component at once
  // only the kubelet's state shows a pause, so without this, paused containers would stay paused unnoticed
  if (isPaused && ownInitOf(layout, component).pid !== undefined) await resumeComponent(layout, component);
  return pid;
}

/**
 * Kills a component. For a node, this is like a power cut. `kubeletOnly` keeps the containers running.
 * Resolves with the PID when all processes have ended.
 */
export async function killComponent(layout: Layout, component: string, kubeletOnly = false): Promise<number> {
  const node = ownInitOf(layout, component);
  if (kubeletOnly && !layout.nodes.some(({ name }) => name === component)) {
    throw new UserError(`--kubelet-only needs a node, and ${plainName(component)} is not a node`);
  }
  if (kubeletOnly || node.pid === undefined) return killProcess(layout, component, { killed: true });
  const pid = stateOf(layout, component).pid ?? node.pid;
  noteEnd(layout, component, { killed: true });
  await node.kill();
  return pid;
}

async function signalAll(layout: Layout, component: string, signal: 'STOP' | 'CONT'): Promise<number> {
  const node = ownInitOf(layout, component);
  const initPid = node.pid;
  const pid = stateOf(layout, component).pid ?? initPid ?? pidOf(layout, component);
  if (initPid === undefined) killIfThere(pid, `SIG${signal}`);
  else await node.signalOthers(signal);
  return pid;
}

export const pauseComponent = (layout: Layout, component: string): Promise<number> =>
  signalAll(layout, component, 'STOP');
export const resumeComponent = (layout: Layout, component: string): Promise<number> =>
  signalAll(layout, component, 'CONT');

/**
 * Tells a replica to stop its controllers and API server. SIGWINCH is harmless if it arrives before the handler is
 * installed, because its default action is to be ignored.
 */
const endClientsSignal = 'SIGWINCH';
const endClientsTimeoutMs = 30_000;
const pollMs = 50;

/**
 * Asks a running replica to stop its controllers and API server gracefully, and to keep only its store member. Resolves
 * when the replica confirms that or stops running, or silently after `endClientsTimeoutMs`. Does nothing if the
 * replica's version is too old to support this.
 */
export async function endClients(layout: Layout, replica: string): Promise<void> {
  if (buildOf(layout, replica) === undefined) return;
  const deadlineMs = systemClock.monotonicMs() + endClientsTimeoutMs;
  while (!hasNoClients(layout, replica) && systemClock.monotonicMs() < deadlineMs) {
    const { state, pid } = stateOf(layout, replica);
    if (state !== 'running' || pid === undefined) return;
    killIfThere(pid, endClientsSignal);
    await sleep(pollMs);
  }
}

/** Installs the handler for `endClients` in a replica's process. It runs `end`, then confirms that in the run file. */
export function onEndClients(layout: Layout, replica: string, end: () => Promise<void>): void {
  process.once(endClientsSignal, () => void end().then(() => noteEnd(layout, replica, { hasNoClients: true })));
}
