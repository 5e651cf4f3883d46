import { sleep } from '../../base/clock.ts';
import { pollUntil } from '../../base/time/poll-until.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { hasProc } from '../../base/system/process-table.ts';
import { signalAll } from '../../base/system/send-signal.ts';
import type { InitProcess } from '../../node/namespaces/init-process.ts';
import { resumeComponent } from './component-signals.ts';
import { linkName } from '../state/config/machine-table.ts';
import { podShutdownMs } from '../state/layout/kubelet-configuration.ts';
import { routerName, type Layout } from '../state/layout/layout.ts';
import { namespacePids } from './port-owner.ts';
import {
  type ComponentState,
  endRestarts,
  everyComponent,
  forgetRun,
  hasOutlivedMove,
  isStopping,
  noteEnd,
  stateOf,
  untilGone,
} from './processes.ts';
import { namespacesOf, untilStartsSettle } from './real-nodes.ts';

const defaultGraceMs = 10_000;

/**
 * Stops components, and kills those that still run after `graceMs`.
 * Stopping a node ends all its processes. Stopping the last node also stops the router, and removes the outer Linux
 * namespaces that all nodes share.
 */
export async function stopComponents(
  layout: Layout,
  components: readonly string[],
  graceMs = defaultGraceMs,
): Promise<void> {
  await untilStartsSettle();
  const namespaces = namespacesOf(layout);
  // resume first, because paused containers cannot exit
  const paused = components.filter((name) => namespaces.initOf(name).pid !== undefined && isPaused(layout, name));
  await Promise.all(paused.map((name) => resumeComponent(layout, name)));
  const withoutKubelet = components.filter(
    (name) => namespaces.initOf(name).pid !== undefined && stateOf(layout, name).pid === undefined,
  );
  const nodes = layout.nodes.filter(({ name }) => components.includes(name));
  const podsMs = Math.max(0, ...nodes.map(podShutdownMs));
  // stop the nodes first, because they report their pods' termination to the API server
  const names = nodes.map(({ name }) => name);
  await Promise.all([
    stopProcesses(layout, names, graceMs + podsMs),
    ...withoutKubelet.map((name) => endContainers(namespaces.initOf(name))),
  ]);
  const others = components.filter((name) => !names.includes(name) && name !== linkName);
  await stopProcesses(layout, others, graceMs);
  // stop the link between the machines last, because a replica transfers its leadership through it
  if (components.includes(linkName)) await stopProcesses(layout, [linkName], graceMs);
  await Promise.all(components.map((name) => namespaces.initOf(name).kill()));
  await endUnusedNamespaces(layout, graceMs);
}

/**
 * Finishes the stops that an interrupted command or a move of the folder has begun. Otherwise those components would
 * count as running, and exit a moment later or keep using the old path. The caller must hold the cluster's lock.
 */
export async function finishStops(layout: Layout): Promise<void> {
  const stopping = everyComponent(layout).filter((name) => isStopping(layout, name) || hasOutlivedMove(layout, name));
  if (stopping.length > 0) await longWaits.during('the components to stop', stopComponents(layout, stopping));
}

/** Sends SIGTERM to the components, and SIGKILL after `graceMs`. It resumes paused ones, so that they can exit. */
export async function stopProcesses(layout: Layout, components: readonly string[], graceMs: number): Promise<void> {
  const alive = (): ComponentState[] => components.map((c) => stateOf(layout, c)).filter((c) => c.pid !== undefined);
  const pids = (states = alive()): number[] => states.map(({ pid }) => pid!);
  for (const component of components) endRestarts(layout, component);
  // a second SIGTERM would end a component at once, in the middle of its graceful stop
  const unsignalled = alive().filter(({ component }) => !isStopping(layout, component));
  for (const { component } of unsignalled) noteEnd(layout, component, { isStopping: true });
  signalAll(pids(unsignalled), 'SIGTERM');
  signalAll(pids(), 'SIGCONT');
  await pollUntil(() => alive().length === 0, graceMs, 25);
  signalAll(pids(), 'SIGKILL');
  while (alive().length > 0) await sleep(25);
  for (const component of components) forgetRun(layout, component);
}

/** Stops the router and removes the outer namespaces that all nodes share, unless a node's init process still runs. */
export async function endUnusedNamespaces(layout: Layout, graceMs = defaultGraceMs): Promise<void> {
  const namespaces = namespacesOf(layout);
  if (layout.nodes.some(({ name }) => namespaces.initOf(name).pid !== undefined)) return;
  await stopProcesses(layout, [routerName], graceMs);
  await namespaces.end();
}

/** Ends the namespaces, and so the containers, that outlive a stopped cluster because their run files were deleted. */
export async function endLostNamespaces(layout: Layout): Promise<void> {
  const pids = hasProc ? namespacePids(layout.dataDir) : [];
  signalAll(pids, 'SIGKILL');
  await Promise.all(pids.map(untilGone));
}

/** A script that sends SIGTERM to all processes in a node, and waits up to 5 s until only init and itself are left. */
const askToEnd = `
kill -TERM -1
for _ in $(seq 50); do
  set -- /proc/[0-9]*
  [ $# -gt 2 ] || break
  sleep 0.1
done`;

/** Sends SIGTERM to the containers of a node whose kubelet is down, and waits up to 5 s for them to exit. */
async function endContainers(node: InitProcess): Promise<void> {
  const pid = await node.run('end', askToEnd);
  if (pid !== undefined) await untilGone(pid);
}

const isPaused = (layout: Layout, name: string): boolean => stateOf(layout, name).state === 'paused';
