import { unlessAborted } from '../../base/abort.ts';
import { print } from '../../base/print.ts';
import { abortOnEndSignals } from '../../base/system/end-signals.ts';
import { UserError } from '../../base/user-error.ts';
import { Cluster, originAfterScale, runningComponents, withChoices, type Plan } from '../../cluster/cluster.ts';
import { loadState, refuseOnMachines, type Layout } from '../../cluster/files.ts';
import { changeCluster } from '../choice/change-cluster.ts';
import { checkFlags } from '../components/check-flags.ts';
import { printProgress, printSteps, sizeText } from './plan-text.ts';

export interface ScaleOptions {
  readonly replicas?: number;
  readonly nodes?: number;
  /** in milliseconds */
  readonly drainTimeout?: number;
  readonly dryRun?: boolean;
}

const interruptedText = 'interrupted; the change may be incomplete. Run the same command again to complete it';

/** Changes the numbers of replicas and nodes. A stopped cluster is started for the change and stopped again. */
export async function scale(dataDir: string, { replicas, nodes, drainTimeout, dryRun }: ScaleOptions): Promise<void> {
  if (replicas === undefined && nodes === undefined)
    throw new UserError('name the new size: --replicas, --nodes or both');
  const planFor = async (layout: Layout): Promise<Plan> => {
    const { config, replicas: own } = layout;
    // on several machines, `config.replicas` keeps the number that the cluster began with, so the plan sees no change
    if (replicas !== undefined && replicas !== own.length)
      refuseOnMachines(config, 'a change of replicas', 'Use `kuorum invite --replica` and `kuorum machine remove`');
    const origin = originAfterScale(dataDir, { replicas, nodes });
    const plan = await Cluster.plan(
      { config: withChoices(config, { replicas, nodes }, 'flags', false), origin },
      print,
    );
    // a starting replica reads the files that the flags name, which may have changed since the others started
    if ((replicas ?? 0) > own.length || plan.steps.some((step) => step.do === 'restart')) await checkFlags(layout);
    return plan;
  };
  if (dryRun === true) return printSteps(await planFor(loadState(dataDir)));
  await changeCluster(dataDir, async (layout) => {
    const plan = await planFor(layout);
    const wasStopped = runningComponents(layout).length === 0;
    if (wasStopped) print('The cluster is stopped. Starting it for this change, and stopping it again afterwards');
    const signal = abortOnEndSignals(() => new UserError(interruptedText, 130));
    const options = { progress: printProgress, say: print, drainTimeoutMs: drainTimeout, signal };
    try {
      const faults = await unlessAborted(new Cluster(layout).run(plan, options), signal);
      if (faults.length > 0) throw new UserError(`some steps failed:\n  ${faults.join('\n  ')}`);
    } finally {
      if (wasStopped) await Cluster.open(dataDir).stop();
    }
    print(`${layout.config.name} has ${sizeText(plan.wanted.config)}`);
  });
}
