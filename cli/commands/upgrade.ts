import { print } from '../../base/print.ts';
import { afterFirstEndSignal } from '../../base/system/end-signals.ts';
import { version } from '../../base/version.ts';
import { Cluster, keptExportVariables, ownComponents, replicaRoles, runningComponents } from '../../cluster/cluster.ts';
import { loadState, plainName, type Layout } from '../../cluster/files.ts';
import { changeCluster } from '../choice/change-cluster.ts';
import { checkFlags } from '../components/check-flags.ts';
import { keptVariablesLines } from './greeting.ts';
import { printProgress, printSteps } from './plan-text.ts';

export interface UpgradeOptions {
  readonly allowOutage?: boolean;
  readonly dryRun?: boolean;
}

/** Restarts each component that runs from another Kuorum installation, so that it runs from this one. */
export async function upgrade(dataDir: string, { allowOutage = false, dryRun = false }: UpgradeOptions): Promise<void> {
  const change = async (layout: Layout): Promise<void> => {
    const { name } = layout.config;
    if (runningComponents(layout).length === 0)
      return print(`${name} is stopped; \`kuorum up\` starts it with kuorum ${version}`);
    for (const line of keptVariablesLines(keptExportVariables(layout))) print(line);
    // a replica that is stopped for the upgrade must be able to start again
    if (layout.replicas.length > 0) await checkFlags(layout);
    const cluster = new Cluster(layout);
    const isCurrent = (): void => print(`${name} already runs this installation of kuorum ${version}`);
    if (dryRun) {
      const plan = await cluster.planUpgrade(allowOutage);
      return plan.steps.length === 0 ? isCurrent() : printSteps(plan);
    }
    const signal = afterFirstEndSignal('Run `kuorum upgrade` again to continue');
    const hasChanged = await cluster.upgrade(allowOutage, { progress: printProgress, say: print, signal });
    if (hasChanged) print(`${name} runs kuorum ${version}`);
    else isCurrent();
    // report stopped components, because an upgrade that was killed may leave one stopped
    const running = runningComponents(layout);
    const roles = replicaRoles(layout);
    const stopped = ownComponents(layout)
      .filter((each) => !running.includes(each) && roles[each] !== 'removed')
      .map(plainName);
    if (stopped.length > 0) print(`Not running: ${stopped.join(', ')}. See \`kuorum status\`, or run \`kuorum up\``);
  };
  await (dryRun ? change(loadState(dataDir)) : changeCluster(dataDir, change));
}
