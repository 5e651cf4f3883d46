import { print } from '../../base/print.ts';
import { version } from '../../base/version.ts';
import { Cluster, keptExportVariables, replicaRoles, runningComponents } from '../../cluster/cluster.ts';
import { loadState, type Layout } from '../../cluster/files.ts';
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
    const hasChanged = await cluster.upgrade(allowOutage, { progress: printProgress, say: print });
    if (hasChanged) print(`${name} runs kuorum ${version}`);
    else isCurrent();
    // report stopped replicas, because an interrupted upgrade leaves one stopped
    const running = runningComponents(layout);
    const roles = replicaRoles(layout);
    const stopped = layout.replicas
      .map((replica) => replica.name)
      .filter((each) => !running.includes(each) && roles[each] !== 'removed');
    if (stopped.length > 0) print(`Not running: ${stopped.join(', ')}. See \`kuorum status\`, or run \`kuorum up\``);
  };
  await (dryRun ? change(loadState(dataDir)) : changeCluster(dataDir, change));
}
