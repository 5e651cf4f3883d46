import t from 'tap';
import type { Test } from 'tap';
import { startTestServer } from '../../testing/api-server.ts';
import { silentLog } from '../../base/log.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';
import { execute, kubectlBinaries, type Outcome } from '../../testing/local-cluster.ts';

const [binary] = kubectlBinaries();
const skip = binary === undefined && 'kubectl is not installed';

type Kubectl = (words: string, input?: object) => Promise<Outcome>;

/** An API server with its store in memory, the controllers that admission depends on, and kubectl. */
async function start(test: Test): Promise<Kubectl> {
  const served = await startTestServer();
  const client = await served.kubeClient('CN=system:kube-controller-manager');
  const controllers = [
    'resourcequota-controller',
    'serviceaccount-controller',
    'root-ca-certificate-publisher-controller',
    'namespace-controller',
  ];
  const manager = startControllerManager({
    client,
    identity: 'm',
    leaderElect: false,
    controllers,
    settings: { rootCa: served.ca.cert },
    log: silentLog,
  });
  test.teardown(async () => {
    await manager.stop();
    await served.stop();
  });
  const env = { KUBECONFIG: await served.kubeconfig() };
  return async (words, input) => {
    const { code, stdout, stderr } = await execute(binary ?? '', words.split(' '), {
      env,
      input: input && JSON.stringify(input),
    });
    return { code, stdout: stdout.trim(), stderr: stderr.trim() };
  };
}

const pod = (name: string, namespace: string, container: object = {}, metadata: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace, ...metadata },
  spec: { containers: [{ name: 'c', image: 'app', ...container }] },
});

/** Creates a namespace and waits for its service account. Pods need it, and on a busy machine it appears late. */
async function createNamespace(kubectl: Kubectl, name: string): Promise<void> {
  await kubectl(`create namespace ${name}`);
  await eventually(`${name} has an account`, async () => (await kubectl(`get sa default -n ${name}`)).code === 0);
}

void t.test('admission plugins check and modify the requests of kubectl', { skip }, async (t) => {
  const kubectl = await start(t);
  // The controller recounts a new quota's usage after two seconds, and misses objects that are admitted but not stored.
  // Create the second subtest's quota now, so that the recount is over before that subtest creates pods.
  await createNamespace(kubectl, 'many');
  await kubectl('create quota five -n many --hard=pods=5');

  await t.test('a ResourceQuota counts objects, refuses excess ones and stops counting deleted ones', async (t) => {
    await createNamespace(kubectl, 'q');
    await kubectl('create quota small -n q --hard=pods=1,requests.cpu=500m,count/configmaps=3,services.nodeports=1');
    const used = async (name: string): Promise<string> => {
      const { stdout } = await kubectl('get quota small -n q -o json');
      return (JSON.parse(stdout || '{}') as { status?: { used?: Record<string, string> } }).status?.used?.[name] ?? '';
    };
    await eventually('the quota has a status', async () => (await used('count/configmaps')) === '1');
    const cpu = { resources: { requests: { cpu: '100m' } } };
    const head = 'Error from server (Forbidden): error when creating "STDIN":';
    t.equal(
      (await kubectl('create -f -', pod('a', 'q'))).stderr,
      `${head} pods "a" is forbidden: failed quota: small: must specify requests.cpu for: c`,
    );
    t.equal((await kubectl('create -f -', pod('a', 'q', cpu))).stdout, 'pod/a created');
    await eventually('the quota counts the pod', async () => (await used('pods')) === '1');
    t.equal(await used('requests.cpu'), '100m');
    t.equal(
      (await kubectl('create -f -', pod('b', 'q', cpu))).stderr,
      `${head} pods "b" is forbidden: exceeded quota: small, requested: pods=1, used: pods=1, limited: pods=1`,
    );
    t.match((await kubectl('describe quota small -n q')).stdout, /^pods +1 +1$/m);
    await kubectl('create configmap one -n q');
    await kubectl('create configmap two -n q');
    t.equal(
      (await kubectl('create configmap three -n q')).stderr,
      'error: failed to create configmap: configmaps "three" is forbidden: exceeded quota: small, requested: count/configmaps=1, used: count/configmaps=3, limited: count/configmaps=3',
    );
    t.equal((await kubectl('create service nodeport s -n q --tcp=80')).code, 0);
    t.match((await kubectl('create service nodeport s2 -n q --tcp=80')).stderr, /requested: services\.nodeports=1/);
    await kubectl('delete pod a -n q --wait=true');
    await eventually('the pod’s quota is released', async () => (await used('pods')) === '0');
    t.equal((await kubectl('create -f -', pod('b', 'q', cpu))).stdout, 'pod/b created');
  });

  await t.test('concurrent pod creations never exceed the quota', async (t) => {
    const used = async (): Promise<string> =>
      (await kubectl('get quota five -n many -o jsonpath={.status.used.pods}')).stdout;
    await eventually('the quota has a status', async () => (await used()) === '0');
    const items = Array.from({ length: 12 }, (_, i) => pod(`p${i}`, 'many'));
    const half = (from: number) => ({ apiVersion: 'v1', kind: 'List', items: items.slice(from, from + 6) });
    await Promise.all([kubectl('create -f -', half(0)), kubectl('create -f -', half(6))]);
    t.equal((await kubectl('get pods -n many -o name')).stdout.split('\n').length, 5);
    t.equal(await used(), '5');
  });

  await t.test('a LimitRange sets defaults and refuses values outside its limits', async (t) => {
    await createNamespace(kubectl, 'l');
    const limits = [{ type: 'Container', max: { cpu: '1' }, default: { cpu: '300m' } }];
    const metadata = { name: 'limits', namespace: 'l' };
    await kubectl('create -f -', { apiVersion: 'v1', kind: 'LimitRange', metadata, spec: { limits } });
    t.equal((await kubectl('create -f -', pod('a', 'l'))).code, 0);
    t.strictSame(JSON.parse((await kubectl('get pod a -n l -o jsonpath={.spec.containers[0].resources}')).stdout), {
      limits: { cpu: '300m' },
      requests: { cpu: '300m' },
    });
    t.match(
      (await kubectl('create -f -', pod('b', 'l', { resources: { limits: { cpu: '2' } } }))).stderr,
      /pods "b" is forbidden: maximum cpu usage per Container is 1, but limit is 2$/,
    );
  });

  await t.test('PodSecurity refuses or warns about privileged pods', async (t) => {
    await createNamespace(kubectl, 'ps');
    const privileged = { securityContext: { privileged: true } };
    t.equal((await kubectl('create -f -', pod('a', 'ps', privileged))).code, 0);
    const labelled = await kubectl('label namespace ps pod-security.kubernetes.io/enforce=baseline');
    t.equal(labelled.code, 0);
    t.match(
      labelled.stderr,
      'Warning: existing pods in namespace "ps" violate the new PodSecurity enforce level "baseline:latest"',
    );
    t.match(labelled.stderr, 'Warning: a: privileged');
    t.match(
      (await kubectl('create -f -', pod('b', 'ps', privileged))).stderr,
      'pods "b" is forbidden: violates PodSecurity "baseline:latest": privileged (container "c" must not set securityContext.privileged=true)',
    );
    await kubectl('label namespace ps pod-security.kubernetes.io/warn=restricted');
    const deployment = await kubectl('create deployment d --image=app -n ps');
    t.equal(deployment.code, 0);
    t.match(
      deployment.stderr,
      /^Warning: would violate PodSecurity "restricted:latest": allowPrivilegeEscalation != false/,
    );
  });

  await t.test('a pod gets the token of its service account', async (t) => {
    await eventually('the service account exists', async () => (await kubectl('get sa default -n default')).code === 0);
    t.equal((await kubectl('run web --image=app -n default')).code, 0);
    const path = '{.spec.containers[0].volumeMounts[0].mountPath} {.spec.volumes[0].projected.sources[0]}';
    t.equal(
      (await kubectl(`get pod web -o jsonpath=${path.replace(' ', '')}`)).stdout,
      '/var/run/secrets/kubernetes.io/serviceaccount{"serviceAccountToken":{"expirationSeconds":3607,"path":"token"}}',
    );
  });
});
