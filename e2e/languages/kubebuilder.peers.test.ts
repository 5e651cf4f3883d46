/** Runs envtest on Kuorum for a new kubebuilder project with defaulting, validating and conversion webhooks. */
import { join } from 'node:path';
import t from 'tap';
import { kuorum } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { copyOf, runs } from './run-suite.ts';

t.setTimeout(3_600_000); // the first run compiles client-go and controller-gen; busy machines are slow

const kubebuilder = 'sigs.k8s.io/kubebuilder/v4@v4.16.0';

void t.test(
  "a kubebuilder project's webhooks work under envtest",
  { skip: skipUnlessInstalled('go', 'make') },
  async (t) => {
    const folder = copyOf(t, 'kubebuilder');
    const project = join(folder, 'project');
    await runs(t, folder, 'go', ['install', kubebuilder], { GOBIN: folder });
    await runs(t, folder, 'mkdir', [project]);
    await runs(t, project, 'sh', ['../make-project.sh', join(folder, 'kubebuilder')]);
    const assets = (await kuorum(['envtest'])).stdout.trim();
    const env = { KUBEBUILDER_ASSETS: assets, KUBEBUILDER_CONTROLPLANE_START_TIMEOUT: '5m' };
    t.match(
      await runs(t, project, 'go', ['test', '-count=1', './internal/...'], env),
      /^ok\s+example\.com\/shop\/internal\/webhook\/v1/m,
    );
  },
);
