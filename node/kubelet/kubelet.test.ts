import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Node, Pod, PodSpec } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { version } from '../../base/version.ts';
import { configMaps, leases, nodes, pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { within } from '../../testing/within.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { createCriClient } from '../cri/client.ts';
import { startEmbeddedRuntime } from '../simulator/server.ts';
import { ProbeManager } from './probes/probe-manager.ts';
import { startNode } from './testing/node.ts';

const container = (command: string[], more = {}) => ({ name: 'c', image: 'app', command, ...more });

void t.test('the node registers itself, is Ready, and keeps its lease', async (t) => {
  const { server, kubelet } = await startNode(t, { labels: { disk: 'ssd' }, leaseMs: 50 });
  await kubelet.registered;
  const registered = server.store.get(nodes, '', 'n1') as Node;
  t.hasStrict(registered.metadata?.labels, {
    'kubernetes.io/hostname': 'n1',
    'kubernetes.io/os': 'linux',
    disk: 'ssd',
  });
  t.hasStrict(registered.spec, { podCIDR: '10.9.1.0/24' });
  t.hasStrict(registered.status, {
    capacity: { cpu: '4', memory: '8Gi', pods: '110' },
    addresses: [
      { type: 'InternalIP', address: '127.0.0.1' },
      { type: 'Hostname', address: 'n1' },
    ],
    nodeInfo: { containerRuntimeVersion: `kuorum-embedded://${version}-simulated` },
  });
  await eventually('the node is Ready', () => {
    const { status } = server.store.get(nodes, '', 'n1') as Node;
    return status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True';
  });
  const renewTime = (): string | undefined => {
    const found = server.store.list(leases, 'kube-node-lease')[0] as { spec?: { renewTime?: string } } | undefined;
    return found?.spec?.renewTime;
  };
  await eventually('the lease is there', () => renewTime() !== undefined);
  const first = renewTime();
  await eventually('the lease is renewed', () => renewTime() !== first);
});

void t.test('an external runtime gets the configured pod CIDR', async (t) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'kuorum-runtime-'));
  const runtime = await startEmbeddedRuntime({ dataDir, log: silentLog });
  t.teardown(() => runtime.close().then(() => rm(dataDir, { recursive: true })));
  const node = await startNode(t, { runtimeEndpoint: runtime.endpoint as `unix://${string}` });
  node.create('web');
  await eventually('the pod has an address of that range', () => node.get('web')?.status?.podIP?.startsWith('10.9.1.'));
});

void t.test('a pod becomes Running and Ready in under a second', async (t) => {
  const { create, get, condition } = await startNode(t);
  const readyAfterMs = async (name: string): Promise<number> => {
    const startedMs = systemClock.monotonicMs();
    create(name);
    await eventually('the pod is ready', () => condition(name, 'Ready') === 'True');
    return systemClock.monotonicMs() - startedMs;
  };
  let fastestMs = await readyAfterMs('a');
  // a busy machine may delay one pod, but a slow kubelet delays all of them
  for (let i = 0; i < 5 && fastestMs >= 1000; i++) fastestMs = Math.min(fastestMs, await readyAfterMs(`a${i}`));
  t.ok(fastestMs < 1000, `${Math.round(fastestMs)} ms`);
  const { status } = get('a') ?? {};
  t.match(status, {
    phase: /^Running$/,
    hostIP: '127.0.0.1',
    podIP: '10.9.1.2',
    qosClass: 'BestEffort',
    containerStatuses: [
      {
        name: /^c$/,
        ready: true,
        started: true,
        restartCount: 0,
        image: 'docker.io/library/app:latest',
        containerID: /^kuorum-embedded:\/\/[0-9a-f]{64}$/,
        state: { running: Object },
      },
    ],
  });
  t.strictSame(
    status?.conditions?.map(({ type, status: value }) => [type, value]),
    ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map((type) => [
      type,
      'True',
    ]),
  );
});

void t.test('the kubelet stops a deleted pod’s containers, reports their exit, and removes the pod', async (t) => {
  const { create, client, get, phase, dataDir, server } = await startNode(t);
  create('a', {}, { 'kuorum.dev/simulate': 'term=0 stop-after=300ms' });
  await eventually('the pod runs', () => phase('a') === 'Running');
  const uid = get('a')?.metadata?.uid ?? '';
  const states: (string | undefined)[] = [];
  const cancel = server.store.watch(server.store.revision, ({ object }) => {
    const { status, metadata } = object as Pod;
    if (metadata?.uid === uid && status?.containerStatuses) {
      const isReady = status.conditions?.some((each) => each.type === 'Ready' && each.status === 'True');
      const state = Object.keys(status.containerStatuses[0]?.state ?? {}).join();
      states.push(`${status.phase} ${state}${isReady ? ' ready' : ''}`);
    }
  });
  await client.resource(pods).delete('a', 'default', { gracePeriodSeconds: 30 });
  await eventually('the pod is gone', () => get('a') === undefined);
  cancel();
  const wanted = ['Running running ready', 'Succeeded terminated'];
  t.strictSame([...new Set(states)], wanted, 'ready until its container exits, then Succeeded, then removed');
  await eventually('its files are gone', async () => {
    return (await readFile(join(dataDir, 'pods', uid, 'etc-hosts')).catch(() => undefined)) === undefined;
  });
});

void t.test('a container that ignores SIGTERM is killed when the grace period ends', async (t) => {
  const { create, client, get, phase } = await startNode(t);
  create('a', { terminationGracePeriodSeconds: 60 }, { 'kuorum.dev/simulate': 'term=ignore' });
  await eventually('the pod runs', () => phase('a') === 'Running');
  await client.resource(pods).delete('a', 'default', { gracePeriodSeconds: 60 });
  await eventually('the deletion is seen', () => get('a')?.metadata?.deletionTimestamp !== undefined);
  await client.resource(pods).delete('a', 'default', { gracePeriodSeconds: 1 });
  await eventually('the shorter grace period applies', () => get('a') === undefined);
});

void t.test('restart policies decide whether a finished container runs again', async (t) => {
  const { create, phase, get } = await startNode(t);
  create('done', { restartPolicy: 'Never', containers: [container(['true'])] });
  create('failed', { restartPolicy: 'Never', containers: [container(['sh', '-c', 'exit 3'])] });
  create('tried', { restartPolicy: 'OnFailure', containers: [container(['false'])] });
  create('again', { restartPolicy: 'Always', containers: [container(['true'])] });
  await eventually('done', () => phase('done') === 'Succeeded');
  await eventually('failed', () => phase('failed') === 'Failed');
  t.hasStrict(get('failed')?.status?.containerStatuses, [{ state: { terminated: { exitCode: 3, reason: 'Error' } } }]);
  t.match(get('done')?.status?.conditions, [
    Object,
    Object,
    { type: /^Ready$/, status: /^False$/, reason: /^PodCompleted$/ },
  ]);
  const backsOff = (name: string): boolean =>
    get(name)?.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'CrashLoopBackOff';
  await eventually('both back off', () => backsOff('tried') && backsOff('again'));
  t.match(get('tried')?.status, {
    phase: /^Running$/,
    containerStatuses: [
      {
        restartCount: 1,
        ready: false,
        state: { waiting: { message: /^back-off 10s restarting failed container=c pod=tried_default\(/ } },
        lastState: { terminated: { exitCode: 1 } },
      },
    ],
  });
});

void t.test('init containers run one after the other, before the containers', async (t) => {
  const { create, phase, get, kubelet } = await startNode(t);
  const initContainers = [
    { name: 'one', image: 'app' }, // runs until the test ends it
    { name: 'two', image: 'app', command: ['true'] },
    { name: 'side', image: 'app', restartPolicy: 'Always' },
  ];
  create('a', { initContainers }, { 'kuorum.dev/simulate.one': 'term=0' });
  await eventually('the first runs', () => get('a')?.status?.initContainerStatuses?.[0]?.state?.running !== undefined);
  t.match(get('a')?.status, {
    phase: /^Pending$/,
    initContainerStatuses: [Object, { state: { waiting: { reason: /^PodInitializing$/ } } }, Object],
    containerStatuses: [{ state: { waiting: { reason: /^PodInitializing$/ } } }],
    conditions: [Object, { type: /^Initialized$/, status: /^False$/, reason: /^ContainersNotInitialized$/ }],
  });
  const cri = createCriClient(kubelet.runtimeEndpoint);
  t.teardown(() => cri.close());
  const { containers } = await cri.call('ListContainers', {});
  const containerId = containers.find(({ metadata }) => metadata.name === 'one')?.id ?? '';
  await cri.call('StopContainer', { containerId, timeout: 30 });
  await eventually('the pod runs', () => phase('a') === 'Running');
  t.match(get('a')?.status?.initContainerStatuses, [
    { ready: true, state: { terminated: { exitCode: 0 } } },
    { ready: true, state: { terminated: { exitCode: 0 } } },
    { ready: true, started: true, state: { running: Object } },
  ]);
});

void t.test('the simulate annotation controls the results of probes and image pulls', async (t) => {
  const { create, phase, condition, get, reasons, events } = await startNode(t);
  const probed = {
    readinessProbe: { httpGet: { port: 80 }, periodSeconds: 1 },
    lifecycle: { postStart: { exec: {} } },
  };
  create('up', { containers: [container([], probed)] });
  create('down', { containers: [container([], probed)] }, { 'kuorum.dev/simulate': 'ready=false' });
  create('nopull', {}, { 'kuorum.dev/simulate': 'pull=fail' });
  await eventually('pod "up" is ready', () => condition('up', 'Ready') === 'True');
  await eventually('pod "down" runs', () => phase('down') === 'Running');
  await eventually('pod "down" was probed', () => reasons().includes('Unhealthy'));
  const ofDown = events().filter(({ involvedObject }) => involvedObject.name === 'down');
  const paths = new Set(ofDown.map(({ involvedObject }) => involvedObject.fieldPath));
  t.strictSame([...paths], [`spec.containers{${container([]).name}}`], 'events name the container');
  t.equal(condition('down', 'Ready'), 'False');
  // from the second attempt on, the reason is ImagePullBackOff
  await eventually('the pull failed', () =>
    /^(ErrImagePull|ImagePullBackOff)$/.test(
      get('nopull')?.status?.containerStatuses?.[0]?.state?.waiting?.reason ?? '',
    ),
  );
  t.equal(phase('nopull'), 'Pending');
});

void t.test('a pod that does not fit is refused with Kubernetes’ message', async (t) => {
  const node = await startNode(t);
  const { create, phase, get } = node;
  const asks = (cpu: string): Partial<PodSpec> => ({
    containers: [container([], { resources: { requests: { cpu } } })],
  });
  create('first', asks('3'));
  await eventually('the first runs', () => phase('first') === 'Running');
  create('second', asks('2'));
  await eventually('the second is refused', () => phase('second') === 'Failed');
  t.hasStrict(get('second')?.status, {
    reason: 'OutOfcpu',
    message: "Pod was rejected: Node didn't have enough resource: cpu, requested: 2000, used: 3000, capacity: 4000",
  });
  await node.restart();
  create('late', { activeDeadlineSeconds: 1 }, { 'kuorum.dev/simulate': 'pull=fail' });
  await eventually('a pod whose image pull fails is Failed at its deadline', () => phase('late') === 'Failed');
  t.equal(get('second')?.status?.containerStatuses, undefined, 'a refused pod has no container statuses');
  t.equal(get('late')?.status?.containerStatuses?.[0]?.state?.terminated?.reason, 'ContainerStatusUnknown');
});

void t.test('the status of a refused pod says that it was rejected, and its event gives only the cause', async (t) => {
  const { create, phase, get, events } = await startNode(t);
  create('a', { securityContext: { sysctls: [{ name: 'net.core.somaxconn', value: '5' }] } });
  await eventually(
    'the pod is refused',
    () => phase('a') === 'Failed' && events().some(({ reason }) => reason === 'SysctlForbidden'),
  );
  const cause = 'forbidden sysctl: "net.core.somaxconn" not allowlisted';
  t.equal(get('a')?.status?.message, `Pod was rejected: ${cause}`);
  t.equal(events().find(({ reason }) => reason === 'SysctlForbidden')?.message, cause);
});

void t.test('a pod is admitted if it requires a label that its node has just received', async (t) => {
  const { create, phase, get, server } = await startNode(t);
  await eventually('the node is there', () => server.store.find(nodes, '', 'n1') !== undefined);
  server.store.patch(nodes, '', 'n1', { metadata: { labels: { disk: 'ssd' } } }, '');
  create('fits', { nodeSelector: { disk: 'ssd' } });
  create('strays', { nodeSelector: { disk: 'tape' } });
  await eventually('one runs', () => phase('fits') === 'Running');
  await eventually('the other is refused', () => phase('strays') === 'Failed');
  t.equal(get('strays')?.status?.reason, 'NodeAffinity');
});

void t.test('a kubelet that has not read its Node yet refuses no pod for a missing label', async (t) => {
  const node = await startNode(t);
  const { create, phase, server, kubelet } = node;
  await kubelet.registered;
  server.store.patch(nodes, '', 'n1', { metadata: { labels: { disk: 'ssd' } } }, '');
  await node.restart(async () => {
    server.intercept = (_, path) =>
      path.startsWith('/api/v1/nodes') ? new FakeStatus(503, 'ServiceUnavailable', 'not now') : undefined;
    create('fits', { nodeSelector: { disk: 'ssd' } });
    create('plain');
  });
  await eventually('the pod without a selector runs', () => phase('plain') === 'Running');
  server.intercept = () => undefined;
  await eventually('the other pod is admitted or refused', () => ['Running', 'Failed'].includes(phase('fits')));
  t.equal(phase('fits'), 'Running');
});

void t.test('a pod is accepted as soon as a taint is removed from its node', async (t) => {
  const { create, phase, server, kubelet } = await startNode(t, { statusUpdateMs: 3_600_000 });
  await kubelet.registered;
  const taint = { key: 'maintenance', effect: 'NoExecute' };
  server.store.patch(nodes, '', 'n1', { spec: { taints: [taint] } }, '');
  create('strays', { nodeSelector: { disk: 'tape' } }); // makes the kubelet read its Node again
  await eventually('the pod is refused', () => phase('strays') === 'Failed');
  create('early');
  await eventually('the taint rejects the pod', () => phase('early') === 'Failed');
  server.store.patch(nodes, '', 'n1', { spec: { taints: null } }, '');
  create('late');
  await eventually('the pod is admitted or rejected', () => ['Running', 'Failed'].includes(phase('late')));
  t.equal(phase('late'), 'Running');
});

void t.test('a container waits for a missing ConfigMap', async (t) => {
  const { create, phase, get, server } = await startNode(t);
  create('a', { containers: [container([], { envFrom: [{ configMapRef: { name: 'settings' } }] })] });
  const waiting = () => get('a')?.status?.containerStatuses?.[0]?.state?.waiting;
  await eventually('the container waits', () => waiting()?.reason === 'CreateContainerConfigError');
  t.equal(waiting()?.message, 'configmap "settings" not found');
  server.store.create(configMaps, 'default', { metadata: { name: 'settings' } });
  await eventually('the pod runs', () => phase('a') === 'Running');
});

void t.test('a changed ConfigMap reaches the volumes of running pods', async (t) => {
  const { create, phase, server, dataDir, get } = await startNode(t, { volumeRefreshMs: 20 });
  const settings = (a: string) => ({ metadata: { name: 'settings' }, data: { a } });
  server.store.create(configMaps, 'default', settings('1'));
  create('a', {
    containers: [container([], { volumeMounts: [{ name: 'v', mountPath: '/v' }] })],
    volumes: [{ name: 'v', configMap: { name: 'settings' } }],
  });
  await eventually('the pod runs', () => phase('a') === 'Running');
  const file = join(dataDir, 'pods', get('a')?.metadata?.uid ?? '', 'volumes/v/a');
  server.store.update(configMaps, 'default', 'settings', settings('2'), '');
  await eventually('the file has the new content', async () => (await readFile(file, 'utf8')) === '2');
});

void t.test('the probes of a container end if it is removed while it runs', async (t) => {
  const { create, phase, kubelet } = await startNode(t);
  create('a', { containers: [container([], { readinessProbe: { exec: { command: ['true'] } } })] });
  await eventually('the pod runs', () => phase('a') === 'Running');
  const cri = createCriClient(kubelet.runtimeEndpoint);
  t.teardown(() => cri.close());
  const { id, podSandboxId } = (await cri.call('ListContainers', {})).containers[0]!;
  const { calls } = t.capture(ProbeManager.prototype, 'forget', Reflect.get(ProbeManager.prototype, 'forget'));
  await cri.call('RemovePodSandbox', { podSandboxId });
  await eventually('its probes end', () => calls.some(({ args }) => args[0] === id));
  t.pass();
});

void t.test('containers restart while no API server answers, and the restart is reported later', async (t) => {
  const { create, phase, get, server, kubelet } = await startNode(t);
  create('a', { containers: [container(['sleep', '0.3'])] });
  await eventually('the pod runs', () => phase('a') === 'Running');
  server.intercept = () => new FakeStatus(503, 'ServiceUnavailable', 'not now');
  const cri = createCriClient(kubelet.runtimeEndpoint);
  t.teardown(() => cri.close());
  await eventually('the container was restarted', async () => {
    const { containers } = await cri.call('ListContainers', {});
    return containers.some(({ metadata }) => metadata.attempt === 1);
  });
  server.intercept = () => undefined;
  await eventually(
    'the restart is reported to the API server',
    () => (get('a')?.status?.containerStatuses?.[0]?.restartCount ?? 0) >= 1,
  );
});

void t.test('a restarted kubelet keeps a running pod’s container, and starts new pods', async (t) => {
  const cluster = await startNode(t);
  cluster.create('kept');
  cluster.create('removed');
  await eventually('both run', () => cluster.phase('kept') === 'Running' && cluster.phase('removed') === 'Running');
  const before = cluster.get('kept')?.status?.containerStatuses?.[0]?.containerID;
  await cluster.kubelet.stop();
  cluster.server.store.delete(pods, 'default', 'removed', undefined);
  await cluster.restart();
  cluster.create('next');
  await eventually('a new pod runs', () => cluster.phase('next') === 'Running');
  t.equal(cluster.get('kept')?.status?.containerStatuses?.[0]?.containerID, before);
  t.equal(cluster.get('kept')?.status?.containerStatuses?.[0]?.restartCount, 0);
});

void t.test('in simulation, unknown programs exit only in init containers, Jobs and Helm hooks', async (t) => {
  const { create, phase, server, condition } = await startNode(t);
  create('has-init', { initContainers: [container(['app', 'migrate'], { name: 'migrate' })] });
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'j', uid: 'j', controller: true }];
  const spec = {
    nodeName: 'n1',
    restartPolicy: 'OnFailure',
    containers: [{ name: 'c', image: 'app', args: ['create'] }],
  };
  server.store.create(pods, 'default', { metadata: { name: 'of-a-job', ownerReferences }, spec } as Pod);
  create('hook', { restartPolicy: 'Never' }, { 'helm.sh/hook': 'test' });
  create('bare', { restartPolicy: 'Never' });
  await eventually('the pod with the init container is ready', () => condition('has-init', 'Ready') === 'True');
  await eventually("the Job's pod is done", () => phase('of-a-job') === 'Succeeded');
  await eventually('the hook is done', () => phase('hook') === 'Succeeded');
  await eventually('the bare pod has started', () => (phase('bare') ?? 'Pending') !== 'Pending');
  t.equal(phase('bare'), 'Running', 'other pods keep running');
});

void t.test('a container that cannot start is treated like one that crashed', async (t) => {
  const { create, get, phase } = await startNode(t);
  const annotations = { 'kuorum.dev/simulate': 'start=fail' };
  create('once', { restartPolicy: 'Never' }, annotations);
  create('always', {}, annotations);
  await eventually('the pod fails', () => phase('once') === 'Failed');
  t.equal(get('once')?.status?.containerStatuses?.[0]?.state?.terminated?.exitCode, 128);
  const status = () => get('always')?.status?.containerStatuses?.[0];
  await eventually('the other one backs off', () => status()?.state?.waiting?.reason === 'CrashLoopBackOff');
  t.equal(status()?.restartCount, 1);
});

void t.test('a container whose postStart hook failed is not ready while it is being stopped', async (t) => {
  const { create, condition, reasons } = await startNode(t);
  const lifecycle = { postStart: { tcpSocket: { port: 1 } } }; // this kind of hook always fails
  create('a', { containers: [container([], { lifecycle })] }, { 'kuorum.dev/simulate': 'term=ignore' });
  await eventually('the kubelet stops the container', () => reasons().includes('Killing'));
  t.equal(condition('a', 'Ready'), 'False');
});

void t.test('only the last two runs of a container keep their logs and termination messages', async (t) => {
  const { create, get, client, dataDir } = await startNode(t);
  const uid = create('a', {}, { 'kuorum.dev/simulate': 'term=0' }).metadata?.uid ?? '';
  const logs = join(dataDir, 'logs/pods', `default_a_${uid}`, 'c');
  const messages = join(dataDir, 'pods', uid, 'containers/c');
  const holds = async (folder: string, names: string) => (await readdir(folder)).sort().join(' ') === names;
  await eventually('the first run has a log', () => holds(logs, '0.log').catch(() => false));
  await writeFile(join(logs, '0.log.20260102-150405.gz'), '');
  for (const run of [1, 2]) {
    const spec = { containers: [{ name: 'c', image: `app:${run}` }] };
    await client.resource(pods).patch('a', 'merge', { spec }, 'default');
    await eventually('the container restarts', () => get('a')?.status?.containerStatuses?.[0]?.restartCount === run);
  }
  await eventually('the oldest logs are gone', () => holds(logs, '1.log 2.log'));
  await eventually('the oldest message is gone', () => holds(messages, '1 2'));
});

void t.test('a kubelet stops although the API server never answers its heartbeat', async (t) => {
  const silent = createServer(({ url = '' }, response) => {
    if (url.startsWith('/api/v1/nodes')) response.end('{"metadata":{"name":"n1"}}');
    else if (url.includes('/leases')) silent.emit('heartbeat');
  }).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const client = createKubeClient({ servers: [`http://127.0.0.1:${(silent.address() as AddressInfo).port}`] });
  t.teardown(async () => {
    await client.close();
    silent.close().closeAllConnections();
  });
  const asked = once(silent, 'heartbeat');
  const { kubelet } = await startNode(t, { client });
  await asked;
  await t.resolves(within(kubelet.stop(), 'the kubelet to stop', 20_000));
});
