import t from 'tap';
import { defaultSettings, unsupported, valuesWithoutEffect } from './fields.ts';
import { readConfiguration, shownSettings } from './read-configuration.ts';

const head = 'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n';

void t.test('readConfiguration reads durations, sizes and nested fields, and defaults the rest', (t) => {
  const { settings, given } = readConfiguration(
    `${head}imageMinimumGCAge: 1m30s\ncontainerLogMaxSize: 1Ki\nevictionHard: { memory.available: 5% }\n` +
      'authentication:\n  webhook: { cacheTTL: 10s }\ncrashLoopBackOff: { maxContainerRestartPeriod: 5s }\n',
  );
  t.hasStrict(settings, {
    imageMinimumGCAge: 90_000,
    containerLogMaxSize: 1024,
    evictionHard: { 'memory.available': '5%' },
    'authentication.webhook.cacheTTL': 10_000,
    'crashLoopBackOff.maxContainerRestartPeriod': 5000,
    maxPods: 110,
  });
  t.strictSame([...given].length, 5);
  t.end();
});

void t.test('readConfiguration accepts kubeadm’s files, which write unset values as zeros', (t) => {
  const written = `${head}authentication:
  anonymous: { enabled: false }
  webhook: { cacheTTL: 0s, enabled: true }
  x509: { clientCAFile: /etc/kubernetes/pki/ca.crt }
authorization:
  mode: Webhook
  webhook: { cacheAuthorizedTTL: 0s, cacheUnauthorizedTTL: 0s }
cgroupDriver: systemd
clusterDNS: [10.96.0.10]
clusterDomain: cluster.local
containerRuntimeEndpoint: ""
cpuManagerReconcilePeriod: 0s
crashLoopBackOff: {}
evictionPressureTransitionPeriod: 0s
healthzPort: 10248
imageMaximumGCAge: 0s
logging: { flushFrequency: 0, options: { json: { infoBufferSize: "0" } }, verbosity: 0 }
memorySwap: {}
rotateCertificates: true
shutdownGracePeriod: 0s
staticPodPath: /etc/kubernetes/manifests
`;
  const { settings } = readConfiguration(`\uFEFF${written}`.slice(1).replaceAll('\n', '\r\n'));
  t.hasStrict(settings, {
    staticPodPath: '/etc/kubernetes/manifests',
    evictionPressureTransitionPeriod: 300_000,
    'authentication.webhook.cacheTTL': 120_000,
    rotateCertificates: true,
    clusterDNS: ['10.96.0.10'],
  });
  t.end();
});

void t.test('readConfiguration refuses invalid or unsupported fields, and names them', (t) => {
  const cases: Record<string, [text: string, message: RegExp]> = {
    'a field that is not supported': ['cpuManagerPolicy: static', /^cpuManagerPolicy is not supported/],
    'another folder for logs': ['podLogsDir: /logs', /^podLogsDir is not supported/],
    'an unknown field': ['maxPod: 3', /^unknown field "maxPod"/],
    'an unknown nested field': ['authentication: { webhoook: {} }', /^unknown field "authentication.webhoook"/],
    'a wrong type': ['maxPods: many', /^maxPods: "many" is not a whole number/],
    'a duration without a unit': ['fileCheckFrequency: 20', /^fileCheckFrequency: 20 is not a duration/],
    'a duplicate field': ['maxPods: 3\nmaxPods: 4', /key "maxPods" already set/],
    'thresholds in the wrong order': ['imageGCLowThresholdPercent: 90', /must be less than/],
    'broken YAML': ['a: [', /^yaml: /],
  };
  for (const [name, [text, message]] of Object.entries(cases)) {
    t.throws(() => readConfiguration(head + text), { message }, name);
  }
  t.throws(() => readConfiguration('kind: Pod'), { message: /^apiVersion and kind must be/ });
  t.end();
});

void t.test('an unsupported field may be set to its default, and tuning fields are listed as ignored', (t) => {
  const { ignored } = readConfiguration(`${head}cpuManagerPolicy: none\nkubeAPIQPS: 7\n`);
  t.strictSame(ignored, ['kubeAPIQPS']);
  t.end();
});

void t.test('Kubernetes’ defaults and zeros that have no effect here are listed as ignored', async (t) => {
  const values = {
    enableDebugFlagsHandler: true,
    enableProfilingHandler: true,
    enableSystemLogHandler: true,
    nodeStatusMaxImages: 0,
    podLogsDir: '/var/log/pods',
    resolvConf: '',
  };
  for (const [name, value] of Object.entries(values))
    t.strictSame(readConfiguration(`${head}${name}: ${JSON.stringify(value)}`).ignored, [name]);
  t.strictSame(readConfiguration(`${head}enableProfilingHandler: false`).ignored, []);
});

void t.test('an unsupported switch accepts only one value, and failSwapOn is reported as ignored', (t) => {
  for (const [name, accepted] of unsupported) {
    if (typeof accepted !== 'boolean' || valuesWithoutEffect.has(name)) continue;
    t.doesNotThrow(() => readConfiguration(`${head}${name}: ${accepted}`), name);
    t.throws(() => readConfiguration(`${head}${name}: ${!accepted}`), { message: /is not supported/ }, name);
  }
  t.strictSame(readConfiguration(`${head}failSwapOn: false`).ignored, ['failSwapOn']);
  t.end();
});

void t.test('shownSettings nests fields and writes durations like Go', (t) => {
  t.hasStrict(shownSettings(defaultSettings), {
    authentication: { webhook: { cacheTTL: '2m0s' } },
    nodeStatusUpdateFrequency: '10s',
    containerLogMaxSize: '10485760',
  });
  t.end();
});

void t.test('unusable fields of shutdownGracePeriodByPodPriority count as 0, and are listed as ignored', async (t) => {
  const { settings, ignored } = readConfiguration(`${head}shutdownGracePeriodByPodPriority:
- { shutdownGracePeriodSeconds: "30" }
- { priority: 1, shutdownGracePeriodSecond: 10 }
- { priority: 2, shutdownGracePeriodSeconds: 10s }
`);
  t.strictSame(settings.shutdownGracePeriodByPodPriority, [
    { priority: 0, shutdownGracePeriodSeconds: 30 },
    { priority: 1, shutdownGracePeriodSeconds: 0 },
    { priority: 2, shutdownGracePeriodSeconds: 0 },
  ]);
  t.strictSame(ignored, [
    'shutdownGracePeriodByPodPriority[1].shutdownGracePeriodSecond',
    'shutdownGracePeriodByPodPriority[2].shutdownGracePeriodSeconds',
  ]);
});

void t.test('unknown fields of registerWithTaints are listed as ignored', async (t) => {
  const { ignored } = readConfiguration(`${head}registerWithTaints:
- { key: a, value: b, effect: NoExecute, timeAdded: "2026-01-01T00:00:00Z" }
- { key: c, vaule: d, effect: NoSchedule }
`);
  t.strictSame(ignored, ['registerWithTaints[1].vaule']);
});
