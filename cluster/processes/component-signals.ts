import { sleep, systemClock } from '../../base/clock.ts';
import { UserError } from '../../base/user-error.ts';
import { plainName } from '../state/layout/component-names.ts';
import type { Layout } from '../state/layout/layout.ts';
import { forgetCopiedRuns } from './copied-runs.ts';
import { buildOf, hasNoClients, noteEnd, signalComponent, stateOf, untilGone } from './processes.ts';
import { namespacesOf } from './real-nodes.ts';

/** Sends signals to components. If the component is a node with real containers, all its processes get the signal. */

/** First forgets run files copied from another cluster. The cluster's lock would do that, but signals skip the lock. */
function ownInitOf(layout: Layout, component: string) {
  forgetCopiedRuns(layout.dataDir);
  return namespacesOf(layout).initOf(component);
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
  if (kubeletOnly || node.pid === undefined) {
    const isPaused = stateOf(layout, component).state === 'paused';
    const pid = signalComponent(layout, component, 'SIGKILL');
    await untilGone(pid); // wait, because the caller may restart the component at once
    // only the kubelet's state shows a pause, so without this, paused containers would stay paused unnoticed
    if (isPaused && node.pid !== undefined) await resumeComponent(layout, component);
    return pid;
  }
  const pid = stateOf(layout, component).pid ?? node.pid;
  noteEnd(layout, component, { killed: true });
  await node.kill();
  return pid;
}

async function signalAll(layout: Layout, component: string, signal: 'STOP' | 'CONT'): Promise<number> {
  const node = ownInitOf(layout, component);
  if (node.pid === undefined) return signalComponent(layout, component, `SIG${signal}`);
  const pid = stateOf(layout, component).pid ?? node.pid;
  await node.signalOthers(signal);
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
    if (stateOf(layout, replica).state !== 'running') return;
    signalComponent(layout, replica, endClientsSignal);
    await sleep(pollMs);
  }
}

/** Installs the handler for `endClients` in a replica's process. It runs `end`, then confirms that in the run file. */
export function onEndClients(layout: Layout, replica: string, end: () => Promise<void>): void {
  process.once(endClientsSignal, () => void end().then(() => noteEnd(layout, replica, { hasNoClients: true })));
}
