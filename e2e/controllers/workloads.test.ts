import t from 'tap';
import { ensureDefaultStorageClass } from '../../cluster/plan/objects/default-storage-class.ts';
import { kubectlBinaries } from '../../testing/local-cluster.ts';
import { startOneProcess } from '../testing/one-process.ts';
import { createNamespace, ShellSession, type Step } from '../testing/shell-session.ts';
import {
  budgetSteps,
  cronJobSteps,
  daemonSetSteps,
  endpointsSteps,
  jobSteps,
  preemptionSteps,
  statefulSetSteps,
  volumeSteps,
} from '../testing/cases/workload-steps.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const [kubectl] = kubectlBinaries();

const sections: Readonly<Record<string, readonly Step[]>> = {
  jobs: jobSteps,
  cronjobs: cronJobSteps,
  statefulsets: statefulSetSteps,
  volumes: volumeSteps,
  daemonsets: daemonSetSteps,
  endpoints: endpointsSteps,
  preemption: preemptionSteps,
  budgets: budgetSteps,
};

void t.test('workloads run', { skip: kubectl === undefined && 'kubectl is not installed' }, async (t) => {
  const { admin, kubeconfig, dataDir } = await startOneProcess(t, 2);
  await ensureDefaultStorageClass(admin);
  const session = new ShellSession({ kubeconfig, home: dataDir, kubectl: kubectl ?? '' });
  // KUORUM_TEST_SECTION=jobs,cronjobs runs only those sections
  const only = process.env['KUORUM_TEST_SECTION']?.split(',');
  for (const [namespace, steps] of Object.entries(sections)) {
    if (only?.includes(namespace) === false) continue;
    await t.test(namespace, async (t) => {
      await createNamespace(session, namespace);
      await session.with({ namespace }).play(t, steps);
      await session.ok(`kubectl delete namespace ${namespace} --wait=false`);
    });
  }
});
