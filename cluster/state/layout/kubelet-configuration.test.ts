import { dirname, join } from 'node:path';
import t from 'tap';
import { parseClusterConfig } from '../config/cluster-config.ts';
import { keepKubeletConfiguration, kubeletConfigurationOf, podShutdownMs } from './kubelet-configuration.ts';
import { layoutOf, type NodePlace } from './layout.ts';

/** Returns a node's kubelet settings in a cluster with this file and these flags. */
function settingsOf(path: string, runtime: string, flags = '{}') {
  const source = `nodes: { kubeletConfig: '${path}', runtime: '${runtime}' }\nflags: { kubelet: ${flags} }`;
  const layout = layoutOf({ ...parseClusterConfig(source, 'c'), dataDir: join(dirname(path), 'data') });
  keepKubeletConfiguration(layout, layout.nodes[0]!);
  return kubeletConfigurationOf(layout.nodes[0]!);
}

const head = 'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n';

void t.test('readKubeletConfiguration keeps our defaults for settings that the file omits', (t) => {
  const path = join(t.testdir({ 'k.yaml': `${head}shutdownGracePeriod: 30s\n` }), 'k.yaml');
  t.match(settingsOf(path, 'auto'), { shutdownGracePeriod: 30_000, imageGCHighThresholdPercent: 100 });
  t.strictSame(settingsOf(path, 'auto').evictionHard, {}, 'eviction stays off unless the file enables it');
  t.end();
});

void t.test('a relative staticPodPath is resolved against the original file, not the node’s copy', (t) => {
  const folder = t.testdir({ 'k.yaml': `${head}staticPodPath: manifests\n`, manifests: {} });
  const path = join(folder, 'k.yaml');
  const staticPodPath = join(folder, 'manifests');
  t.match(settingsOf(path, 'auto'), { staticPodPath });
  t.end();
});

const refused: Readonly<Record<string, [text: string, told: RegExp]>> = {
  'fields that the cluster sets': [
    `${head}port: 1\nclusterDNS: [10.0.0.1]\n`,
    /the cluster itself sets port, clusterDNS/,
  ],
  'an invalid threshold': [`${head}evictionHard: { memory.available: much }\n`, /"much" is neither a size/],
  'a staticPodPath that does not exist': [`${head}staticPodPath: none\n`, /staticPodPath names .*none, which does not/],
  'an unknown field': [`${head}maxPod: 1\n`, /unknown field "maxPod"/],
};
for (const [name, [text, told]] of Object.entries(refused)) {
  void t.test(`readKubeletConfiguration refuses ${name}, and names the file`, (t) => {
    const path = join(t.testdir({ 'k.yaml': text }), 'k.yaml');
    t.throws(() => settingsOf(path, 'auto'), told);
    t.throws(() => settingsOf(path, 'auto'), /nodes\.kubeletConfig: .*k\.yaml/);
    t.end();
  });
}

void t.test('readKubeletConfiguration accepts clusterDNS if the runtime is containerd', (t) => {
  const path = join(
    t.testdir({ 'k.yaml': `${head}clusterDNS: [10.88.0.1]\nclusterDomain: cluster.local\n` }),
    'k.yaml',
  );
  const settings = settingsOf(path, 'unix:///run/containerd/containerd.sock');
  t.hasStrict(settings, { clusterDNS: ['10.88.0.1'], clusterDomain: 'cluster.local' });
  t.throws(() => settingsOf(path, 'oci'), /the cluster itself sets clusterDomain, clusterDNS/);
  t.end();
});

void t.test('flags.kubelet overrides the file, and each value is parsed as the type of its field', (t) => {
  const path = join(t.testdir({ 'k.yaml': `${head}maxPods: 5\npodsPerCore: 7\n` }), 'k.yaml');
  const flags = `{ max-pods: 50, eviction-hard: 'memory.available<1Gi,nodefs.available<5%', system-reserved: [cpu=1],
    allowed-unsafe-sysctls: 'net.*', cgroups-per-qos: False, file-check-frequency: 2s, container-log-max-size: 1Ki }`;
  t.hasStrict(settingsOf(path, 'auto', flags), {
    maxPods: 50,
    podsPerCore: 7,
    evictionHard: { 'memory.available': '1Gi', 'nodefs.available': '5%' },
    systemReserved: { cpu: '1' },
    allowedUnsafeSysctls: ['net.*'],
    cgroupsPerQOS: false,
    fileCheckFrequency: 2000,
    containerLogMaxSize: 1024,
  });
  t.throws(() => settingsOf(path, 'auto', '{ max-pods: many }'), /flags.kubelet: maxPods: "many" is not a whole/);
  t.throws(() => settingsOf(path, 'auto', '{ max-pod: 1 }'), /--max-pod cannot be set here.*mean max-pods/);
  t.throws(() => settingsOf(path, 'auto', '{ node-labels: a=b }'), /use nodes.groups/);
  t.end();
});

void t.test('0 means the default for maxPods and port in the file, but not for --max-pods', (t) => {
  const path = join(t.testdir({ 'k.yaml': `${head}maxPods: 0\nport: 0\n` }), 'k.yaml');
  t.hasStrict(settingsOf(path, 'auto'), { maxPods: 110, port: 10_250 });
  t.equal(settingsOf(path, 'auto', '{ pods-per-core: 1 }').maxPods, 110);
  t.equal(settingsOf(path, 'auto', '{ max-pods: 0 }').maxPods, 0);
  t.end();
});

void t.test('an invalid threshold in the copy of a running node does not keep it from being stopped', (t) => {
  const text = `${head}shutdownGracePeriod: 30s\nevictionMinimumReclaim: { memory.free: 1Mi }\n`;
  const dir = t.testdir({ 'kubelet-config.yaml': text });
  t.equal(podShutdownMs({ dir } as NodePlace), 30_000);
  t.throws(() => settingsOf(join(dir, 'kubelet-config.yaml'), 'auto'), /unsupported eviction signal memory.free/);
  t.end();
});
