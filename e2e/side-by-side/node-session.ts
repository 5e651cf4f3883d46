/**
 * `node e2e/side-by-side/node-session.ts KUBELET PROXY`: tests the nodes of a new cluster with kubectl. Each argument
 * chooses the implementation of that component: `kuorum` or `kubernetes`.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../../testing/eventually.ts';
import { startContainerdCluster } from '../conformance/containerd-cluster.ts';
import { kubectlBinaries } from '../../testing/local-cluster.ts';
import { ShellSession } from '../testing/shell-session.ts';
import type { Maker } from '../testing/maker.ts';

const timeoutMs = 180_000;

const web = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        terminationGracePeriodSeconds: 1,
        topologySpreadConstraints: [
          {
            maxSkew: 1,
            topologyKey: 'kubernetes.io/hostname',
            whenUnsatisfiable: 'DoNotSchedule',
            labelSelector: { matchLabels: { app: 'web' } },
          },
        ],
        containers: [
          {
            name: 'web',
            image: 'registry.k8s.io/e2e-test-images/agnhost:2.55',
            args: ['netexec', '--http-port=8080'],
            readinessProbe: { httpGet: { path: '/healthz', port: 8080 }, periodSeconds: 1 },
            env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
          },
        ],
      },
    },
  },
};

/**
 * Checks what users expect of nodes: pods start on each of them, answer behind a Service, run commands, and can be
 * replaced and removed.
 */
async function playSession(session: ShellSession): Promise<void> {
  const podNames = async (): Promise<string[]> => {
    const names = await session.ok("kubectl get pods -l app=web -o jsonpath='{.items[*].metadata.name}'");
    return names.split(' ').filter(Boolean).sort();
  };
  const answering = async (): Promise<string[]> => {
    // send from node-1: both nodes share one proxy, and a pod can reach itself via a Service (hairpin) only on node-1
    const from = '$(kubectl get pods -l app=web --field-selector spec.nodeName=node-1 -o name | head -1)';
    const ask = 'for i in $(seq 20); do curl -s -m 2 http://web/hostname; echo; done';
    const { stdout } = await session.run(`kubectl exec ${from} -- sh -c '${ask}'`);
    return [...new Set(stdout.split('\n').filter(Boolean))].sort();
  };
  const allAnswer = (): Promise<void> =>
    eventually(
      'each pod answers behind the Service',
      async () => {
        const names = await podNames();
        const found = await answering();
        return names.length === 2 && names.join() === found.join();
      },
      timeoutMs,
    );
  await session.ok('kubectl create -f -', JSON.stringify(web));
  await session.ok('kubectl expose deployment web --port=80 --target-port=8080');
  await session.ok('kubectl rollout status deployment/web --timeout=170s');
  await allAnswer();
  const nodes = await session.ok(
    "for pod in $(kubectl get pods -l app=web -o name); do kubectl exec $pod -- sh -c 'echo $NODE'; done",
  );
  if (new Set(nodes.split('\n')).size !== 2) throw new Error(`the pods are not on both nodes: ${nodes}`);
  const log = await session.ok('kubectl logs -l app=web --tail=-1');
  if (!log.includes('GET /hostname')) throw new Error(`the pods' logs show no HTTP requests: ${log.slice(-500)}`);
  await session.ok(`kubectl delete pod ${(await podNames())[0]}`);
  await session.ok('kubectl rollout status deployment/web --timeout=170s');
  await allAnswer();
  await session.ok('kubectl delete service,deployment web --cascade=foreground --timeout=170s');
  await eventually('all pods are gone', async () => (await podNames()).length === 0, timeoutMs);
}

const [kubelet, proxy] = process.argv.slice(2) as [Maker, Maker];
const addons = proxy === 'kubernetes' ? (['kube-proxy', 'coredns'] as const) : [];
const cluster = await startContainerdCluster({ addons, kubelet });
const home = await mkdtemp(join(tmpdir(), 'kuorum-home-'));
try {
  const [kubectl = 'kubectl'] = kubectlBinaries();
  await playSession(new ShellSession({ kubeconfig: cluster.kubeconfig, home, kubectl, namespace: 'default' }));
} finally {
  await rm(home, { recursive: true, force: true });
  await cluster.close();
}
