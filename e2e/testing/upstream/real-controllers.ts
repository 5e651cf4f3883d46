import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { kubectlBinaries } from '../../../testing/local-cluster.ts';
import { startOneNode, type OneNode } from '../one-node.ts';
import { findPeer, skipUnlessInstalled } from '../../../testing/peers.ts';
import { startRealComponent, type RealComponent } from './real-component.ts';
import { serverFaults } from '../server-faults.ts';
import { ShellSession, untilPrints, type Step } from '../shell-session.ts';

export const realControllersMissing = skipUnlessInstalled('kubectl', 'kube-controller-manager', 'kube-scheduler');
const timeoutMs = 60_000;
const commentLengthMax = 500;
/** The Kubernetes release whose API we serve. Newer components must emulate it. */
const release = '1.37';
const minorOf = (text: string): number => Number(/1\.(\d+)/.exec(text)?.[1]);
const versionFlags = (component: string): string[] => {
  const own = execFileSync(findPeer(component) ?? component, ['--version'], { encoding: 'utf8' });
  return minorOf(own) > minorOf(release) ? [`--emulated-version=${release}`] : [];
};

/** Returns a pod template. The embedded runtime derives a container's behaviour from its command. */
const template = (app: string, command: string[] = []): object => ({
  metadata: { labels: { app } },
  spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'app:1', command }] },
});
const jobTemplate = (app: string): object => {
  const { metadata, spec } = template(app, ['sleep', '1']) as { metadata: object; spec: object };
  return { metadata, spec: { ...spec, restartPolicy: 'Never' } };
};
const selector = (app: string): object => ({ matchLabels: { app } });
const workloads: readonly object[] = [
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: { replicas: 2, serviceName: 'db', selector: selector('db'), template: template('db') },
  },
  {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'agent' },
    spec: { selector: selector('agent'), template: template('agent') },
  },
  {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'once' },
    spec: { completions: 2, template: jobTemplate('once') },
  },
  {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'db' },
    spec: { minAvailable: 1, selector: selector('db') },
  },
  {
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { name: 'all' },
    spec: { hard: { pods: '20' } },
  },
];

const deploymentSteps: readonly Step[] = [
  ['kubectl create deployment web --image=nginx:1 --replicas=3', /created/],
  ['kubectl rollout status deploy/web --timeout=150s', /successfully rolled out/],
  ['kubectl get pods -l app=web -o jsonpath="{.items[*].spec.nodeName}"', /^n1 n1 n1$/],
  ['kubectl expose deploy web --port=80', /exposed/],
  ['kubectl set image deploy/web nginx=nginx:2', /updated/],
  ['kubectl rollout status deploy/web --timeout=150s', /successfully rolled out/],
  ['kubectl rollout undo deploy/web', /rolled back/],
  ['kubectl rollout status deploy/web --timeout=150s', /successfully rolled out/],
];

const workloadSteps: readonly Step[] = [
  ['kubectl apply -f $HOME/workloads.json', /statefulset.apps\/db created/],
  ['kubectl rollout status sts/db --timeout=150s', /rolling update complete|partitioned roll out complete/],
  ['kubectl rollout status ds/agent --timeout=150s', /successfully rolled out/],
  ['kubectl wait job/once --for=condition=complete --timeout=150s', /condition met/],
];

/** Commands that show the controllers' final results, each with its expected output. */
const outcomes: readonly (readonly [line: string, prints: RegExp])[] = [
  [
    'kubectl get endpointslices -l kubernetes.io/service-name=web -o jsonpath="{..conditions.ready}"',
    /^true true true$/,
  ],
  ['kubectl get pdb db -o jsonpath="{.status.disruptionsAllowed}"', /^1$/],
  ['kubectl get quota all -o jsonpath="{.status.used.pods}"', /^6$/],
];

/** The content types of the bodies that each component sends and reads. */
type ContentTypes = Readonly<Record<'kube-controller-manager' | 'kube-scheduler', 'json' | 'vnd.kubernetes.protobuf'>>;

/**
 * Starts the controller manager and the scheduler as kubeadm does, but without their HTTPS ports. Each controller has
 * its own service account.
 */
async function startRealControllers(node: OneNode, types: ContentTypes): Promise<RealComponent[]> {
  const { folder, ca, tokenKey } = node;
  const file = (name: string, text: string): string => {
    const path = join(folder, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  };
  const common = async (component: keyof ContentTypes): Promise<string[]> => [
    `--kubeconfig=${await node.kubeconfigOf(`CN=system:${component}`)}`,
    `--kube-api-content-type=application/${types[component]}`,
    ...versionFlags(component),
    '--secure-port=0',
    '--leader-elect=true',
    // use a long lease, because a busy machine may renew it late, and no other instance waits to take over
    '--leader-elect-lease-duration=5m',
    '--leader-elect-renew-deadline=4m',
  ];
  const manager = [
    ...(await common('kube-controller-manager')),
    '--controllers=*,bootstrap-signer-controller,token-cleaner-controller',
    '--use-service-account-credentials=true',
    `--root-ca-file=${file('ca.crt', ca.cert)}`,
    `--cluster-signing-cert-file=${file('ca.crt', ca.cert)}`,
    `--cluster-signing-key-file=${file('ca.key', (await ca.own()).key)}`,
    `--service-account-private-key-file=${file('sa.key', tokenKey)}`,
  ];
  return [
    startRealComponent('kube-controller-manager', manager, folder),
    startRealComponent('kube-scheduler', await common('kube-scheduler'), folder),
  ];
}

/**
 * Runs most workload kinds, using the real kube-controller-manager and kube-scheduler with our API server and kubelet.
 */
export async function playRealControllers(t: Test, types: ContentTypes): Promise<void> {
  const node = await startOneNode(t);
  const components = await startRealControllers(node, types);
  t.teardown(() => Promise.all(components.map((component) => component.stop())));
  const [kubectl = ''] = kubectlBinaries();
  const session = new ShellSession({ kubeconfig: node.kubeconfig, home: node.folder, kubectl, namespace: 'shop' });
  writeFileSync(
    join(node.folder, 'workloads.json'),
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: workloads }),
  );
  await session.ok('kubectl create namespace shop');
  // wait for the default ServiceAccount and the root CA ConfigMap, whose controllers are the last to start
  await untilPrints(
    session,
    'kubectl get serviceaccount,configmap -o name',
    /kube-root-ca.crt[^]*default|default[^]*kube-root-ca.crt/,
    3 * timeoutMs,
  );
  await untilPrints(session, 'kubectl get leases -n kube-system -o name', /kube-scheduler/, 3 * timeoutMs);
  await session.play(t, deploymentSteps);
  await session.play(t, workloadSteps);
  for (const [line, prints] of outcomes) await untilPrints(session, line, prints, timeoutMs);
  await session.ok('kubectl delete namespace shop --wait=false');
  // the namespace controller waits half of the pods' grace period before it checks again, and then backs off
  await untilPrints(
    session,
    'kubectl get namespace shop --ignore-not-found -o name 2>&1 | wc -l',
    /^0$/m,
    3 * timeoutMs,
  );
  for (const component of components) {
    t.ok(component.isAlive(), 'the component runs');
    const complaints = [...new Set(component.complaints())];
    t.strictSame(serverFaults(complaints), [], 'its log reports no fault of the API server');
    for (const complaint of complaints) t.comment(complaint.slice(0, commentLengthMax));
  }
}
