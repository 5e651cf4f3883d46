import { mkdtemp, readFile, readdir, readlink, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Container, EnvVar, Pod, PodSpec, Probe, Service, Volume } from '../../../api/types/core-v1.ts';
import { environmentOf, expand, serviceVariables } from '../sources/environment.ts';
import { pullPolicyOf } from '../images/image-puller.ts';
import { afterProbe, initialProbeState, startupFailed, type ProbeState } from '../probes/probe-state.ts';
import type { PodSources } from '../sources/pod-sources.ts';
import { backoffLeftMs, nextBackoff } from '../plan/restart-backoff.ts';
import { hostnameOf } from './sandbox-config.ts';
import { resourcesOf } from './security-context.ts';
import { prepareVolume, refreshVolumes } from '../volumes/volumes.ts';

const service = (name: string, clusterIP: string): Service => ({
  metadata: { name },
  spec: {
    clusterIP,
    ports: [
      { name: 'http', port: 80 },
      { port: 53, protocol: 'UDP' },
    ],
  },
});
const sources: PodSources = {
  configMap: (_, name) =>
    Promise.resolve(
      name === 'settings' ? { data: { a: '1', 'b.txt': 'two' }, binaryData: { bin: 'AAE=' } } : undefined,
    ),
  secret: (_, name) =>
    Promise.resolve(name === 'keys' ? { data: { key: Buffer.from('secret').toString('base64') } } : undefined),
  claim: () => Promise.resolve(undefined),
  volume: () => Promise.resolve(undefined),
  runtimeHandler: () => Promise.resolve(''),
  services: () => [],
  trustBundles: () => Promise.resolve([]),
  certificate: () => Promise.reject(new Error('none')),
  token: () => Promise.resolve('a.token'),
};
const node = { name: 'n1', ips: ['192.0.2.1'], allocatable: { cpu: '4', memory: '8Gi' } };
const pod = (spec: Partial<PodSpec> = {}): Pod => ({
  metadata: { name: 'p', namespace: 'ns', uid: 'u', labels: { app: 'x' }, annotations: { note: 'say "hi"' } },
  spec: { containers: [], ...spec },
});

void t.test('expand replaces known variables, and keeps others', (t) => {
  const known = new Map([['A', 'x']]);
  t.equal(expand('$(A) $(B) $$(A) $A $', known), 'x $(B) $(A) $A $');
  t.end();
});

void t.test('services become environment variables', (t) => {
  const known = serviceVariables([service('my-db', '10.0.0.1'), service('headless', 'None')]);
  t.hasStrict(Object.fromEntries(known), {
    MY_DB_SERVICE_HOST: '10.0.0.1',
    MY_DB_SERVICE_PORT: '80',
    MY_DB_SERVICE_PORT_HTTP: '80',
    MY_DB_PORT: 'tcp://10.0.0.1:80',
    MY_DB_PORT_53_UDP_PROTO: 'udp',
  });
  t.equal(serviceVariables([service('six', 'fd00::1')]).get('SIX_PORT'), 'tcp://[fd00::1]:80');
  t.notOk(known.has('HEADLESS_SERVICE_HOST'));
  t.end();
});

void t.test('environmentOf reads every kind of source', async (t) => {
  const container: Container = {
    name: 'c',
    resources: { limits: { cpu: '1500m' } },
    envFrom: [{ prefix: 'S_', configMapRef: { name: 'settings' } }],
    env: [
      { name: 'PLAIN', value: 'v' },
      { name: 'EXPANDED', value: '$(PLAIN)-$(S_a)' },
      { name: 'SECRET', valueFrom: { secretKeyRef: { name: 'keys', key: 'key' } } },
      { name: 'OPTIONAL', valueFrom: { secretKeyRef: { name: 'none', key: 'key', optional: true } } },
      { name: 'LABEL', valueFrom: { fieldRef: { fieldPath: "metadata.labels['app']" } } },
      { name: 'IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
      { name: 'CPUS', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } },
      { name: 'MEMORY', valueFrom: { resourceFieldRef: { resource: 'limits.memory', divisor: '1Mi' } } },
    ],
  };
  const found = await environmentOf({ pod: pod(), container, sources, node, podIps: ['10.1.1.1'] });
  t.strictSame(Object.fromEntries(found), {
    S_a: '1',
    'S_b.txt': 'two',
    PLAIN: 'v',
    EXPANDED: 'v-1',
    SECRET: 'secret',
    LABEL: 'x',
    IP: '10.1.1.1',
    CPUS: '2',
    MEMORY: '8192',
  });
  const missing: [EnvVar['valueFrom'], string][] = [
    [{ configMapKeyRef: { name: 'none', key: 'a' } }, 'configmap "none" not found'],
    [{ configMapKeyRef: { name: 'settings', key: 'z' } }, "couldn't find key z in ConfigMap ns/settings"],
  ];
  for (const [valueFrom, message] of missing) {
    const broken = { name: 'c', env: [{ name: 'X', valueFrom }] };
    await t.rejects(environmentOf({ pod: pod(), container: broken, sources, node, podIps: [] }), { message });
  }
});

void t.test('volumes become folders of files', async (t) => {
  const podDir = await mkdtemp(join(tmpdir(), 'kuorum-volumes-'));
  t.teardown(() => rm(podDir, { recursive: true }));
  const context = {
    pod: pod(),
    podDir,
    standIns: podDir,
    sources,
    node,
    podIps: [],
    warn: (message: string) => t.comment(message),
  };
  const prepare = (volume: Volume): Promise<string> => prepareVolume(context, volume);
  const settings = await prepare({ name: 'settings', configMap: { name: 'settings', defaultMode: 0o400 } });
  t.equal(await readFile(join(settings, 'b.txt'), 'utf8'), 'two');
  t.equal((await stat(join(settings, 'b.txt'))).mode & 0o777, 0o400);
  t.equal(await readlink(join(settings, 'b.txt')), '..data/b.txt');
  const projected = await prepare({
    name: 'all',
    projected: {
      sources: [
        { secret: { name: 'keys', items: [{ key: 'key', path: 'deep/key' }] } },
        { downwardAPI: { items: [{ path: 'notes', fieldRef: { fieldPath: 'metadata.annotations' } }] } },
        { serviceAccountToken: { path: 'token' } },
      ],
    },
  });
  t.equal(await readFile(join(projected, 'deep/key'), 'utf8'), 'secret');
  t.equal(await readFile(join(projected, 'notes'), 'utf8'), 'note="say \\"hi\\""');
  t.equal(await readFile(join(projected, 'token'), 'utf8'), 'a.token');
  t.ok((await stat(await prepare({ name: 'scratch', emptyDir: {} }))).isDirectory());
  t.equal(await prepare({ name: 'host', hostPath: { path: podDir, type: 'Directory' } }), podDir);
  const refused: [Volume, RegExp][] = [
    [{ name: 'x', configMap: { name: 'none' } }, /configmap "none" not found/],
    [{ name: 'x', configMap: { name: 'settings', items: [{ key: 'a', path: '../../a' }] } }, /invalid path/],
    [{ name: 'x', hostPath: { path: podDir, type: 'File' } }, /is not a file/],
    [{ name: 'x', persistentVolumeClaim: { claimName: 'c' } }, /persistentvolumeclaim "c" not found/],
  ];
  for (const [volume, message] of refused) await t.rejects(prepare(volume), { message });
});

void t.test('a running pod’s volume follows its source, and keeps its files if the source is deleted', async (t) => {
  const podDir = await mkdtemp(join(tmpdir(), 'kuorum-volumes-'));
  t.teardown(() => rm(podDir, { recursive: true }));
  let settings: Record<string, string> | undefined = { a: '1', b: '2' };
  let token: string | undefined = 'first';
  const volumes: Volume[] = [
    { name: 'settings', configMap: { name: 'settings' } },
    { name: 'token', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } },
    { name: 'scratch', emptyDir: {} },
  ];
  const warnings: string[] = [];
  const context = {
    pod: pod({ volumes }),
    podDir,
    standIns: podDir,
    sources: {
      ...sources,
      configMap: () => Promise.resolve(settings && { data: settings }),
      token: () => Promise.resolve(token),
    },
    node,
    podIps: [],
    warn: (message: string) => void warnings.push(message),
  };
  const [folder = '', tokens = ''] = await Promise.all(volumes.map((volume) => prepareVolume(context, volume)));
  const version = await readlink(join(folder, '..data'));
  await refreshVolumes(context);
  t.equal(await readlink(join(folder, '..data')), version, 'nothing is written when nothing changed');
  settings = { a: 'one', c: '3' };
  await refreshVolumes(context);
  t.equal(await readFile(join(folder, 'a'), 'utf8'), 'one');
  const now = await readlink(join(folder, '..data'));
  t.not(now, version);
  t.strictSame((await readdir(folder)).sort(), [now, '..data', 'a', 'c'].sort());
  settings = undefined;
  token = 'second';
  await refreshVolumes(context);
  t.strictSame(warnings, ['MountVolume.SetUp failed for volume "settings" : configmap "settings" not found']);
  t.equal(await readFile(join(folder, 'a'), 'utf8'), 'one');
  t.equal(await readFile(join(tokens, 'token'), 'utf8'), 'second');
  token = undefined;
  await refreshVolumes(context);
  t.equal(await readFile(join(tokens, 'token'), 'utf8'), 'second');
  await t.rejects(prepareVolume(context, { ...volumes[1], name: 'new' }), {
    message: 'failed to fetch token: serviceaccounts "default" not found',
  });
});

void t.test('the default pull policy depends on the image tag', (t) => {
  const policies = ['app', 'app:latest', 'app:1', 'host:5000/app', 'app@sha256:00'].map((image) =>
    pullPolicyOf({ name: 'c', image }),
  );
  t.strictSame(policies, ['Always', 'Always', 'IfNotPresent', 'Always', 'IfNotPresent']);
  t.equal(pullPolicyOf({ name: 'c', image: `app:latest@sha256:${'0'.repeat(64)}` }), 'Always');
  t.end();
});

void t.test('the restart back-off grows from ten seconds to five minutes, and resets after ten minutes', (t) => {
  t.equal(backoffLeftMs(undefined, 0, 0), 0, 'the first restart has no delay');
  let entry = nextBackoff(undefined, 0);
  const delays = [entry.delayMs];
  for (let i = 0; i < 6; i++) delays.push((entry = nextBackoff(entry, 0)).delayMs);
  t.strictSame(delays, [10_000, 20_000, 40_000, 80_000, 160_000, 300_000, 300_000]);
  t.equal(backoffLeftMs(entry, 1000, 2000), 299_000);
  t.equal(nextBackoff(entry, 600_001).delayMs, 10_000);
  const short = nextBackoff(nextBackoff(undefined, 0, 5000), 0, 5000);
  t.equal(short.delayMs, 5000, 'the configured maximum limits the delay');
  t.equal(backoffLeftMs(short, 9000, 10_001), 3999, 'a shorter maximum does not reset the back-off sooner');
  t.equal(backoffLeftMs(entry, 400_000, 650_000), 50_000, 'the time after the exit does not count toward a reset');
  t.equal(nextBackoff(entry, 700_000, 300_000, 400_000).delayMs, 300_000);
  t.end();
});

void t.test('a probe’s result changes after successThreshold successes or failureThreshold failures', (t) => {
  const probe: Probe = { successThreshold: 2, failureThreshold: 3 };
  const run = (state: ProbeState, outcomes: string): boolean =>
    outcomes.split('').reduce((now, outcome) => afterProbe(now, probe, outcome === '+'), state).ok;
  const ready = initialProbeState('readiness');
  t.strictSame(
    ['+', '++', '+-+', '++--', '++---'].map((outcomes) => run(ready, outcomes)),
    [false, true, false, true, false],
  );
  t.equal(run(initialProbeState('liveness'), '--'), true);
  t.equal(run(initialProbeState('liveness'), '---'), false);
  let startup = initialProbeState('startup');
  for (let i = 0; i < 3; i++) startup = afterProbe(startup, probe, false);
  t.ok(startupFailed(startup, probe));
  t.end();
});

void t.test('a hostname is cut to 63 characters and loses a trailing dash, as in Kubernetes', (t) => {
  t.equal(hostnameOf({ metadata: { name: `${'a'.repeat(62)}-b` } }), 'a'.repeat(62));
  t.end();
});

void t.test('requests and limits become CPU shares, a CPU quota and a memory limit', (t) => {
  const container: Container = {
    name: 'c',
    resources: { requests: { cpu: '250m' }, limits: { cpu: '1', memory: '1Mi' } },
  };
  t.match(resourcesOf(pod({ containers: [container] }), container, 1e9), {
    cpuShares: 256,
    cpuQuota: 100_000,
    cpuPeriod: 100_000,
    memoryLimitInBytes: 1_048_576,
    oomScoreAdj: 999,
  });
  t.match(resourcesOf(pod({ containers: [{ name: 'c' }] }), { name: 'c' }, 1e9), {
    cpuShares: 2,
    cpuQuota: 0,
    oomScoreAdj: 1000,
  });
  t.end();
});
