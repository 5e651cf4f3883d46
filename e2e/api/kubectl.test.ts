import t from 'tap';
import { kubectlBinaries, startCluster } from '../../testing/local-cluster.ts';
import { discoverySteps, objectSteps } from '../testing/cases/kubectl-objects.ts';
import { nodeSteps, podSteps } from '../testing/cases/kubectl-workloads.ts';
import { mainFlow } from '../testing/cases/main-flow.ts';
import { createNamespace, ShellSession, type SessionOptions, type Step } from '../testing/shell-session.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const [kubectl] = kubectlBinaries();

const sections: readonly (readonly [namespace: string, steps: readonly Step[]])[] = [
  ['objects', objectSteps],
  ['discovery', discoverySteps],
  ['pods', podSteps],
  ['nodes', nodeSteps],
];

void t.test(
  'kubectl works with a cluster',
  { skip: kubectl === undefined && 'kubectl is not installed' },
  async (t) => {
    const cluster = await startCluster({ replicas: 1, nodes: 2, lease: '60s' });
    t.teardown(() => cluster.destroy());
    const options: SessionOptions = {
      kubeconfig: cluster.kubeconfig,
      home: cluster.dataDir,
      kubectl: kubectl ?? '',
    };
    const session = new ShellSession(options);
    await t.test('a Deployment from creation to deletion', (t) => mainFlow(t, options));

    for (const [namespace, steps] of sections) {
      await t.test(namespace, async (t) => {
        await createNamespace(session, namespace);
        await session.with({ namespace }).play(t, steps);
        await session.ok(`kubectl delete namespace ${namespace} --wait=false`);
      });
    }
  },
);
