import { hasContent } from '../../base/files/data-folder.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/user-error.ts';
import { changeCluster } from '../members/changes/cluster-lock.ts';
import type { Layout } from '../state/layout/layout.ts';
import { latestLayout, loadState } from '../state/layout/state.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';
import { damageToHeal, isRejoining } from '../members/damage.ts';
import { notedDamageOf, stateOf } from '../processes/processes.ts';

const periodMs = 3000;

/**
 * True if a replica has exited because of damaged data, or is still being healed by rejoining as a new member. If the
 * user has stopped a rejoining replica, it is ignored so that it stays down.
 */
const hasWork = (layout: Layout): boolean =>
  layout.replicas.some(({ name, dir }) =>
    isRejoining(layout, name)
      ? !hasContent(dir) || stateOf(layout, name).state === 'running'
      : notedDamageOf(layout, name) !== undefined && damageToHeal(layout, name) !== undefined,
  );

/**
 * Heals replicas that detect damaged data while they run, or that could not heal at their start for lack of a healthy
 * majority. It runs only in the balancer's process.
 */
export function replicaHealer(layout: Layout, log: Log): Part {
  const { dataDir } = layout;
  const latest = latestLayout(layout);
  const ending = new AbortController();
  const say = (line: string): void => log.warn({}, line);
  let lastError = '';
  const heal = async (): Promise<void> => {
    try {
      if (!hasWork(latest())) return;
      const { healReplicas } = await import('../plan/run.ts');
      await healReplicas(loadState(dataDir), {
        say,
        detail: say,
        turnTimeoutMs: 0,
        withLock: (step) => changeCluster(dataDir, step, say),
      });
      lastError = '';
    } catch (error) {
      if (messageOf(error) !== lastError) say(`a damaged replica cannot heal yet: ${messageOf(error)}`);
      lastError = messageOf(error);
    }
  };
  const run = async (): Promise<void> => {
    for (;;) await sleep(periodMs, systemClock, ending.signal).then(heal);
  };
  run().catch(() => {}); // `stop` aborts the sleep, which rejects
  return { name: 'healing of replicas', stop: () => Promise.resolve(ending.abort()) };
}
