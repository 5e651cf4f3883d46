import { join } from 'node:path';
import t from 'tap';
import { clientPemNow } from '../../base/crypto/client-pem.ts';
import { silentLog } from '../../base/log.ts';
import type { ComponentFlags } from '../../cluster/components/component-options.ts';
import { kubeletClientOf } from '../../cluster/components/replica.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { layoutOf } from '../../cluster/state/layout/layout.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { ensurePki } from '../../cluster/state/pki/cluster-pki.ts';
import { readPair } from '../../cluster/state/pki/pem-files.ts';
import { checkClusterFlags, readClusterFlags } from './cluster-flags.ts';

const read = (flags: ComponentFlags): object =>
  readClusterFlags(layoutOf(parseClusterConfig('', 'test')), { flags }, silentLog);

void t.test('a cluster’s component flags change only the settings that they name', (t) => {
  t.strictSame(
    read({
      'kube-controller-manager': { controllers: ['*', '-cronjob-controller'], 'node-monitor-grace-period': '10s' },
      'kube-scheduler': { 'scheduler-name': 'mine' },
    }),
    {
      loops: {
        controllers: ['*', '-cronjob-controller'],
        schedulerName: 'mine',
        controllerSettings: { nodeMonitorGraceMs: 10_000 },
      },
    },
  );
  t.strictSame(read({}), { loops: { controllerSettings: {} } });
  t.end();
});

void t.test('an API server flag does not change how the server connects to the nodes', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('replicas: 1', 'test'), dataDir: t.testdir() });
  await ensurePki(layout, false);
  const { apiServer } = readClusterFlags(layout, { flags: { 'kube-apiserver': { 'event-ttl': '5m' } } }, silentLog);
  t.strictSame(Object.keys(apiServer ?? {}), ['authorizers', 'eventTtlSeconds']);
  const flags = { 'kube-apiserver': { 'kubelet-preferred-address-types': 'InternalDNS' } };
  const types = readClusterFlags(layout, { flags }, silentLog).apiServer?.kubeletClient?.preferredAddressTypes;
  t.strictSame(types, ['InternalDNS', 'InternalIP', 'ExternalIP', 'Hostname'], 'unless it names address types');
});

void t.test('invalid flag values are refused even if the cluster has no files yet', async (t) => {
  const check = (flags: ComponentFlags) => checkClusterFlags(layoutOf(parseClusterConfig('', 'test')), { flags });
  await t.rejects(
    check({ 'kube-controller-manager': { controllers: '*,-cronjobs' } }),
    /"cronjobs" is not in the list/,
  );
  await t.rejects(check({ 'kube-apiserver': { 'enable-admission-plugins': 'AlwaysPullImage' } }), /AlwaysPullImage/);
  await t.rejects(check({ 'kube-apiserver': { 'audit-policy-file': '/no.yaml', 'audit-log-path': '-' } }), /no\.yaml/);
  t.strictSame(await check({ 'kube-apiserver': { 'service-account-issuer': 'https://a', 'event-ttl': '5m' } }), []);
});

void t.test('a scheduler configuration file is accepted, unless it has fields that the cluster sets', (t) => {
  const head = 'apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n';
  const folder = t.testdir({ 'good.yaml': head, 'bad.yaml': `${head}leaderElection: { leaderElect: false }\n` });
  const flags = (name: string): ComponentFlags => ({ 'kube-scheduler': { config: join(folder, name) } });
  t.match(read(flags('good.yaml')), { loops: { schedulerFile: { text: head, folder } } });
  t.throws(() => read(flags('bad.yaml')), /the cluster itself sets leaderElection; remove that from the file/);
  t.end();
});

void t.test('errors about component flags name the flag', (t) => {
  const cases: Readonly<Record<string, readonly [ComponentFlags, RegExp]>> = {
    port: [{ 'kube-apiserver': { 'secure-port': 1 } }, /^the cluster itself sets --secure-port of kube-apiserver$/],
    election: [
      { 'kube-controller-manager': { 'leader-elect': false } },
      /^--leader-elect of kube-controller-manager cannot be set here; the supported flags are: --controllers, /,
    ],
    value: [{ 'kube-controller-manager': { 'node-monitor-period': 'soon' } }, /"soon" for "--node-monitor-period"/],
  };
  for (const [name, [flags, message]] of Object.entries(cases)) t.throws(() => read(flags), { message }, name);
  t.end();
});

void t.test('authorization flags may list the default modes Node and RBAC again, or name a config file', async (t) => {
  const head = 'apiVersion: apiserver.config.k8s.io/v1\nkind: AuthorizationConfiguration\n';
  const dataDir = t.testdir({ 'authorizers.yaml': `${head}authorizers: [{ type: RBAC, name: rbac }]\n` });
  const layout = layoutOf({ ...parseClusterConfig('replicas: 1', 'test'), dataDir });
  await ensurePki(layout, false);
  const cases = [
    [{ 'authorization-mode': 'AlwaysAllow' }, 'Node RBAC AlwaysAllow'],
    [{ 'authorization-mode': 'Node,RBAC' }, 'Node RBAC'],
    [{ 'authorization-mode': 'Node, RBAC' }, 'Node RBAC'],
    [{ 'authorization-mode': 'RBAC,AlwaysDeny' }, 'Node RBAC AlwaysDeny'],
    [{ 'authorization-mode': ['RBAC', 'Node'] }, 'RBAC Node'],
    [{ 'authorization-config': join(dataDir, 'authorizers.yaml') }, 'RBAC'],
  ] as const;
  for (const [given, expected] of cases) {
    const options = { flags: { 'kube-apiserver': given } };
    t.strictSame(await checkClusterFlags(layout, options), []);
    const authorizers = readClusterFlags(layout, options, silentLog).apiServer?.authorizers?.();
    t.equal(authorizers?.map(({ type }) => type).join(' '), expected);
  }
});

void t.test('the user is warned if a configuration file overrides --scheduler-name', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('', 'test'), schedulerConfig: 'scheduler.yaml' });
  const notes = await checkClusterFlags(layout, { flags: { 'kube-scheduler': { 'scheduler-name': 'mine' } } });
  t.match(notes.join(), /scheduler-name has no effect/);
});

void t.test('the check of an existing cluster’s flags reads their files, and reports warnings', async (t) => {
  const head = 'apiVersion: apiserver.config.k8s.io/v1\nkind: AuthorizationConfiguration\n';
  const dataDir = t.testdir({ 'a.yaml': `${head}authorizers: [{ type: RBAC, name: rbac, webhook: {} }]\n` });
  const layout = layoutOf({ ...parseClusterConfig('replicas: 1', 'test'), dataDir });
  await ensurePki(layout, false);
  const check = (flag: string): Promise<string[]> =>
    checkClusterFlags(layout, { flags: { 'kube-apiserver': { [flag]: join(dataDir, 'a.yaml') } } });
  t.match(await check('authorization-config'), [/has no effect.*authorizers\[0\]\.webhook$/]);
  await t.rejects(check('service-account-key-file'), /a public key in PEM format is expected/);
  await t.rejects(check('kubelet-certificate-authority'), /a certificate in PEM format is expected/);
});

void t.test('the user is warned of API server flags that a cluster ignores', async (t) => {
  const flags = { 'kube-apiserver': { 'tls-min-version': 'VersionTLS13', v: 4, 'event-ttl': '5m' } };
  t.strictSame(await checkClusterFlags(layoutOf(parseClusterConfig('', 'test')), { flags }), [
    'flags.kube-apiserver: these flags have no effect here, only with `kuorum apiserver`: --tls-min-version, --v',
  ]);
});

void t.test('a flag can turn off bootstrap tokens, although off is its default', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('{replicas: 1, nodes: {count: 0}}', 'c'), dataDir: t.testdir() });
  await ensurePki(layout, false);
  const flags = { 'kube-apiserver': { 'enable-bootstrap-token-auth': false } };
  t.equal(readClusterFlags(layout, { flags }, silentLog).apiServer?.bootstrapTokens, false);
});

void t.test('the user is told if audit flags replace the export of the audit log', async (t) => {
  const folder = t.testdir({ 'audit.yaml': '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}' });
  const flags = { 'kube-apiserver': { 'audit-policy-file': join(folder, 'audit.yaml'), 'audit-log-path': '-' } };
  const check = (otlp: string) => checkClusterFlags(layoutOf(parseClusterConfig(`otlp: {${otlp}}`, 'test')), { flags });
  t.match(await check('endpoint: "http://127.0.0.1:4318"'), [/replace the audit log that Kuorum would export/]);
  t.strictSame(await check(''), []);
});

void t.test('with --kubelet-* flags, an API server still finds kubelets and uses renewed certificates', async (t) => {
  const config = parseClusterConfig('{replicas: 1, nodes: {count: 1, runtime: simulated}}', 'c');
  const layout = layoutOf({ ...config, dataDir: t.testdir() });
  await ensurePki(layout, false);
  const { apiServer } = readClusterFlags(
    layout,
    { flags: { 'kube-apiserver': { 'kubelet-timeout': '9s' } } },
    silentLog,
  );
  const client = (await kubeletClientOf(layout, silentLog, apiServer?.kubeletClient)).kubeletClient!;
  t.equal(client.timeoutMs, 9000);
  t.equal(client.hosts?.get('node-1'), '127.0.0.1');
  saveState({ ...layout.config, nodes: { ...config.nodes, count: 2 } });
  t.equal(client.hosts?.get('node-2'), '127.0.0.1', 'also those of nodes that are added later');
  const name = 'apiserver-kubelet-client';
  await ensurePki(layout, false, [name]);
  t.equal(clientPemNow(client).cert, readPair(layout.pkiDir, name).cert);
});
