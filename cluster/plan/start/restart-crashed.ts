import { watch } from 'node:fs';
import { nextRound, systemClock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { changeCluster } from '../../members/changes/cluster-lock.ts';
import type { ClusterConfig } from '../../state/config/config-schema.ts';
import { componentsOf, type Layout } from '../../state/layout/layout.ts';
import { latestLayout } from '../../state/layout/state.ts';
import type { Part } from '../../processes/lifecycle/process-life.ts';
import { hasCrashed, stopReasonOf } from '../../processes/processes.ts';
import { RestartDelays } from './restart-delays.ts';

const periodMs = 2000;

/** True if crashed components should be restarted. `isService` means that `kuorum up` runs under systemd. */
export const restartsComponents = ({ restartComponents, machines }: ClusterConfig, isService: boolean): boolean =>
  restartComponents === 'auto' ? isService || machines !== undefined : restartComponents === 'true';

export interface RestarterOptions {
  /** true for the components that this process supervises */
  readonly covers: (component: string) => boolean;
  readonly isService?: boolean;
  readonly say: (line: string) => void;
}

/**
 * Waits for any change in `dataDir` or `runDir`. A command that turns restarts on changes one of them: it saves the
 * settings, or joins another machine. Resolves at once if these folders cannot be watched.
 */
async function untilRestartsMayBeOn(
  { dataDir, runDir }: Layout,
  isOn: () => boolean,
  ending: AbortSignal,
): Promise<void> {
  const done = new AbortController();
  const { signal } = done;
  await new Promise<unknown>((resolve) => {
    ending.addEventListener('abort', resolve, { signal });
    for (const folder of [dataDir, runDir]) watch(folder, { signal, persistent: false }, resolve).on('error', resolve);
    if (ending.aborted || isOn()) resolve(undefined);
  }).catch(() => {});
  done.abort();
}

/**
 * Restarts components that exited on their own. Several processes may run this at once, because each takes the
 * cluster's lock.
 */
export function componentRestarter(first: Layout, { covers, isService = false, say }: RestarterOptions): Part {
  const latest = latestLayout(first);
  const delays = new RestartDelays();
  const ending = new AbortController();
  const restart = async (layout: Layout, component: string): Promise<void> => {
    // a command or another process may have restarted or stopped the component meanwhile
    if (ending.signal.aborted || !hasCrashed(layout, component)) return;
    say(`restarting ${component}, which ${stopReasonOf(layout, component)}`);
    const { beginStart } = await import('./start-one.ts');
    await beginStart(layout, component);
  };
  const isOn = (): boolean => restartsComponents(latest().config, isService);
  const look = async (): Promise<void> => {
    if (!isOn()) return untilRestartsMayBeOn(first, isOn, ending.signal);
    const layout = latest();
    const crashed = componentsOf(layout).filter((name) => covers(name) && hasCrashed(layout, name));
    for (const component of delays.due(crashed, systemClock.monotonicMs())) {
      await changeCluster(layout.dataDir, (now) => restart(now, component), say).catch((error: unknown) =>
        say(`cannot start ${component} again: ${messageOf(error)}`),
      );
    }
  };
  const run = async (): Promise<void> => {
    for (;;) {
      await nextRound(periodMs, systemClock, ending.signal);
      if (ending.signal.aborted) return;
      await look().catch((error: unknown) => say(`cannot look for crashed components: ${messageOf(error)}`));
    }
  };
  void run();
  return { name: 'restarts of components', stop: () => Promise.resolve(ending.abort()) };
}
