import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';
import type { ConfigMap, Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { configMaps, events, leases, nodes, pods, secrets, services } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { createCriClient } from '../../cri/client.ts';
import { testImage } from './containerd.ts';
import { startKubelet } from '../kubelet.ts';

export interface RealRuntime {
  readonly endpoint: `unix://${string}`;
  /** the runtime's name: `containerd` in the version string `containerd://1.7` */
  readonly name: string;
  /** matches the IP addresses that the runtime gives to pods */
  readonly podIp: RegExp;
  /** true if the runtime supports image volumes */
  readonly mountsImages?: boolean;
}

/** Tests a kubelet with real containers. The tests of all runtimes share this suite. */
export async function testRealContainers(t: Test, runtime: RealRuntime): Promise<void> {
  const server = new FakeApiServer([pods, nodes, services, configMaps, secrets, events, leases]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const dataDir = await mkdtemp(join(tmpdir(), 'kuorum-kubelet-'));
  const kubelet = await startKubelet({
    client,
    nodeName: 'n1',
    nodeIp: '127.0.0.1',
    runtimeEndpoint: runtime.endpoint,
    dataDir,
    relistMs: 200,
  });
  t.teardown(async () => {
    await kubelet.stop();
    await client.close();
    await server.close();
    await rm(dataDir, { recursive: true });
  });
  const get = (name: string): Pod | undefined =>
    (server.store.list(pods, 'default') as Pod[]).find(({ metadata }) => metadata?.name === name);
  const create = (name: string, spec: Partial<PodSpec>): Pod =>
    server.store.create(pods, 'default', {
      metadata: { name, labels: { app: name } },
      spec: { nodeName: 'n1', ...spec },
    } as Pod);
  const shell = (script: string, more = {}) => ({
    name: 'c',
    image: testImage,
    imagePullPolicy: 'Never',
    command: ['sh', '-c', script],
    ...more,
  });
  const logOf = async (name: string): Promise<string> => {
    const uid = get(name)?.metadata?.uid ?? '';
    return readFile(join(dataDir, 'logs', 'pods', `default_${name}_${uid}`, 'c', '0.log'), 'utf8');
  };

  await t.test(
    'the process gets its environment and volumes, and the status shows its exit code and termination message',
    async (t) => {
      const settings: ConfigMap = { metadata: { name: 'settings' }, data: { greeting: 'hello', file: 'from a file' } };
      server.store.create(configMaps, 'default', settings);
      create('job', {
        restartPolicy: 'Never',
        containers: [
          shell('echo "$GREETING $POD $(cat /etc/settings/file)"; echo bye > /dev/termination-log; exit 7', {
            env: [
              { name: 'GREETING', valueFrom: { configMapKeyRef: { name: 'settings', key: 'greeting' } } },
              { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
            ],
            volumeMounts: [{ name: 'settings', mountPath: '/etc/settings' }],
          }),
        ],
        volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
      });
      await eventually('the pod failed', () => get('job')?.status?.phase === 'Failed');
      t.match(get('job')?.status?.containerStatuses, [
        {
          image: testImage,
          containerID: new RegExp(`^${runtime.name}:`),
          state: { terminated: { exitCode: 7, reason: /^Error$/, message: 'bye\n' } },
        },
      ]);
      await eventually('the log is written', async () => (await logOf('job')) !== '');
      t.match(await logOf('job'), /^\S+ stdout F hello job from a file\n$/);
    },
  );

  await t.test('runAsNonRoot refuses a container that would run as root', async (t) => {
    const asUser = (name: string, runAsUser?: number) => shell('true', { name, securityContext: { runAsUser } });
    create('non-root', {
      restartPolicy: 'Never',
      securityContext: { runAsNonRoot: true },
      containers: [asUser('by-image'), asUser('by-spec', 0)],
    });
    const waiting = () => get('non-root')?.status?.containerStatuses?.map(({ state }) => state?.waiting) ?? [];
    const refused = () => waiting().filter((each) => each?.reason === 'CreateContainerConfigError');
    await eventually('both containers are refused', () => refused().length === 2);
    t.strictSame(
      refused().map((each) => each?.message),
      ['container has runAsNonRoot and image will run as root', "container's runAsUser breaks non-root policy"],
    );
  });

  const withoutImageVolumes = !runtime.mountsImages && 'needs containerd 2.1';
  await t.test('a volume can be an image', { skip: withoutImageVolumes }, async (t) => {
    create('image', {
      restartPolicy: 'Never',
      containers: [
        shell('test -x /image/busybox && ! touch /image/x', {
          volumeMounts: [{ name: 'image', mountPath: '/image', subPath: 'bin' }],
        }),
      ],
      volumes: [{ name: 'image', image: { reference: testImage, pullPolicy: 'Never' } }],
    });
    await eventually('the pod ended', () => /Succeeded|Failed/.test(get('image')?.status?.phase ?? ''));
    t.equal(get('image')?.status?.phase, 'Succeeded');
  });

  await t.test(
    'a volume in memory is a tmpfs; the log is the fallback for a missing termination message',
    async (t) => {
      const mounts = [{ name: 'fast', mountPath: '/fast' }];
      create('memory', {
        restartPolicy: 'Never',
        containers: [
          shell('cat /proc/mounts; exit 1', {
            volumeMounts: mounts,
            terminationMessagePolicy: 'FallbackToLogsOnError',
          }),
        ],
        volumes: [{ name: 'fast', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }],
      });
      await eventually('the pod failed', () => get('memory')?.status?.phase === 'Failed');
      const message = get('memory')?.status?.containerStatuses?.[0]?.state?.terminated?.message;
      t.match(message, /^tmpfs \/fast tmpfs rw,\S*size=1024k/m);
      await client.resource(pods).delete('memory', 'default', { gracePeriodSeconds: 0 });
      await eventually('the pod is gone', () => get('memory') === undefined);
      await eventually(
        'its volume is unmounted',
        async () => !(await readFile('/proc/mounts', 'utf8')).includes(dataDir),
      );
    },
  );

  await t.test(
    'probes reach a server in the pod; deleting the pod stops the server with SIGTERM and removes the sandbox',
    async (t) => {
      create('web', {
        containers: [
          shell(
            "mkdir -p /tmp/w; echo ok > /tmp/w/index.html; trap 'exit 0' TERM; httpd -p 8080 -h /tmp/w; while true; do sleep 0.1; done",
            {
              readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1 },
              livenessProbe: { exec: { command: ['cat', '/tmp/w/index.html'] } },
            },
          ),
        ],
      });
      const isReady = (): boolean =>
        get('web')?.status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True';
      await eventually('the pod is ready', isReady);
      t.match(get('web')?.status?.podIP, runtime.podIp);
      await client.resource(pods).delete('web', 'default', { gracePeriodSeconds: 10 });
      await eventually('the pod is gone', () => get('web') === undefined);
      const cri = createCriClient(runtime.endpoint);
      t.teardown(() => cri.close());
      const names = async (): Promise<string[]> =>
        (await cri.call('ListPodSandbox', {})).items.map(({ metadata }) => metadata.name);
      await eventually('its sandbox is gone', async () => !(await names()).includes('web'));
    },
  );
}
