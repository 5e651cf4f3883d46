import { systemClock } from '../../base/clock.ts';
import { withClusterLock } from '../members/changes/cluster-lock.ts';
import type { Layout } from '../state/layout/layout.ts';
import { loadState } from '../state/layout/state.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';
import { everyComponent } from '../processes/processes.ts';
import { stopComponents } from '../processes/stop-components.ts';
import { hasLostProject } from '../state/project/origin.ts';

const checkMs = 2000;

/**
 * Stops the cluster when its project folder is deleted or moved, so that a forgotten cluster does not keep holding its
 * ports. This guard runs in the balancer's process.
 */
export function projectGuard({ dataDir }: Layout): Part {
  let cancel = (): void => {};
  const failed = new Promise<Error>((fail) => {
    const stopAll = async (): Promise<void> => {
      if (!hasLostProject(dataDir)) return; // `kuorum up` may have run in the moved folder before we got the lock
      const layout = loadState(dataDir);
      const others = everyComponent(layout).filter((name) => name !== 'front');
      await stopComponents(layout, others.reverse());
      fail(new Error('the project of this cluster was deleted or moved'));
      await new Promise(() => {}); // keep the lock until this process has ended
    };
    const check = async (): Promise<void> => {
      if (hasLostProject(dataDir)) await withClusterLock(dataDir, stopAll);
    };
    let checking: Promise<void> | undefined;
    cancel = systemClock.every(checkMs, () => {
      checking ??= check()
        .catch(() => {}) // the next check tries again
        .finally(() => (checking = undefined));
    });
  });
  return { name: 'project', failed, stop: () => Promise.resolve(cancel()) };
}
