import { join } from 'node:path';
import type { Test } from 'tap';
import type { Pod, PodSpec } from '../../api/types/core-v1.ts';
import { nodes, pods, serviceAccounts } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient } from '../../client/types.ts';
import { startKubelet } from '../../node/kubelet/kubelet.ts';
import type { RuntimeEndpoint } from '../../node/kubelet/runtime/runtime-connection.ts';
import { startTestServer, testLog } from '../../testing/api-server.ts';
import { newTokenKey, TestCa } from '../../testing/certificates.ts';
import { execute, type Outcome } from '../../testing/local-cluster.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

export interface OneNode {
  readonly admin: KubeClient;
  readonly apiPort: number;
  readonly kubeletPort: number;
  readonly kubeconfig: string;
  /** a temporary folder, which is deleted after the test */
  readonly folder: string;
  /** the PEM of the key that signs service accounts' tokens */
  readonly tokenKey: string;
  /** returns the path of a kubeconfig for a subject such as `O=group,CN=user` */
  readonly kubeconfigOf: (subject: string) => Promise<string>;
  readonly ca: TestCa;
  run(name: string, spec: Partial<PodSpec>): Promise<Pod>;
  untilPhase(name: string, ...phases: string[]): Promise<void>;
  untilRestarted(name: string): Promise<void>;
  readonly kubectl: (
    args: readonly string[],
    input?: string,
    env?: Readonly<Record<string, string>>,
  ) => Promise<Outcome>;
}

/** Starts an API server with its store in memory, and one node. There is no scheduler, so pods must name the node. */
export async function startOneNode(test: Test, runtimeEndpoint: RuntimeEndpoint = 'embedded'): Promise<OneNode> {
  const dataDir = temporaryFolder(test);
  const ca = await TestCa.make('CN=test');
  const tokenKey = newTokenKey();
  const identity = await ca.issue('O=system:masters,CN=kube-apiserver-kubelet-client');
  const api = await startTestServer({
    ca,
    serviceAccounts: { signingKey: tokenKey },
    kubeletClient: { ...identity, ca: ca.cert, preferredAddressTypes: ['InternalIP'] },
  });
  test.teardown(api.stop);
  const admin = await api.kubeClient();
  await admin.resource(serviceAccounts).create({ metadata: { name: 'default' } }, 'default');
  const kubelet = await startKubelet({
    client: await api.kubeClient('O=system:nodes,CN=system:node:n1'),
    nodeName: 'n1',
    nodeIp: '127.0.0.1',
    runtimeEndpoint,
    dataDir: join(dataDir, 'node'),
    podCidr: '10.9.1.0/24',
    server: { port: 0, ...(await ca.issue('CN=system:node:n1')), clientCa: ca.cert },
    log: testLog,
  });
  test.teardown(() => kubelet.stop());
  await kubelet.registered;
  await eventually('the node reports its port', async () => {
    const { status } = await admin.resource(nodes).get('n1');
    return status?.daemonEndpoints?.kubeletEndpoint?.Port === kubelet.port;
  });
  const kubeconfig = await api.kubeconfig();
  return {
    admin,
    apiPort: api.server.port,
    kubeletPort: kubelet.port,
    kubeconfig,
    folder: dataDir,
    tokenKey,
    kubeconfigOf: api.kubeconfig,
    ca,
    run: (name, spec) => admin.resource(pods).create(podOn(name, spec), 'default'),
    untilPhase: (name, ...phases) =>
      eventually(`${name} is ${phases.join(' or ')}`, async () => {
        const { status } = await admin.resource(pods).get(name, 'default');
        return phases.includes(status?.phase ?? '');
      }),
    untilRestarted: (name) =>
      eventually(`${name} was restarted`, async () => {
        const { status } = await admin.resource(pods).get(name, 'default');
        return (status?.containerStatuses?.[0]?.restartCount ?? 0) > 0;
      }),
    kubectl: (args, input, env) =>
      execute('kubectl', args, { input, env: { ...env, HOME: dataDir, KUBECONFIG: kubeconfig } }),
  };
}

const podOn = (name: string, spec: Partial<PodSpec>): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    nodeName: 'n1',
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'c', image: 'app' }],
    ...spec,
  },
});
