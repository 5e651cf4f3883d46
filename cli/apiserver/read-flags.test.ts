import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { chosenPlugins } from '../../apiserver/admission/plugins.ts';
import { apiserverFlags } from './apiserver-flags.ts';
import { foreignFlags } from './foreign-flags.ts';
import { apiserverHelp } from './help.ts';
import { readApiserverFlags } from './read-flags.ts';
import { serverSettings } from './server-settings.ts';

const store = '--etcd-servers=http://127.0.0.1:2379';

void t.test('flags are parsed as pflag parses them', (t) => {
  const { values, given, asks } = readApiserverFlags([
    '--etcd-servers',
    'http://a:1,http://b:2',
    '--etcd-servers=http://c:3',
    '--anonymous-auth=F',
    '--service_cluster_ip_range=10.0.0.0/24',
    '--service-account-issuer=https://a',
    '--service-account-issuer=https://b,c',
    '--secure-port=1',
    '--secure-port=2',
    '-v2',
  ]);
  t.equal(asks, 'run');
  t.strictSame(values.list('etcd-servers'), ['http://a:1', 'http://b:2', 'http://c:3'], 'repeated list flags append');
  t.equal(values.boolean('anonymous-auth'), false);
  t.equal(values.text('service-cluster-ip-range'), '10.0.0.0/24');
  t.strictSame(values.list('service-account-issuer'), ['https://a', 'https://b,c'], 'issuers may contain commas');
  t.equal(values.number('secure-port'), 2, 'the last one wins');
  t.equal(values.number('v'), 2);
  t.equal(values.text('etcd-prefix'), '/registry', 'an omitted flag has its default');
  t.ok(given.has('anonymous-auth'));
  t.notOk(given.has('etcd-prefix'));
  t.end();
});

void t.test('flags select and configure admission plugins', (t) => {
  const admissionOf = (...flags: string[]): ReturnType<typeof serverSettings>['admission'] =>
    serverSettings(readApiserverFlags([store, ...flags])).admission;
  t.match(admissionOf('--default-not-ready-toleration-seconds=7', '--default-unreachable-toleration-seconds', '8'), {
    tolerationSeconds: { notReady: 7, unreachable: 8 },
  });
  t.ok(admissionOf('--disable-admission-plugins=EventRateLimit'), 'a plugin that we lack may be disabled');
  t.throws(() => admissionOf('--enable-admission-plugins=EventRateLimit'), /is unknown/);
  const alone = chosenPlugins(admissionOf('--admission-control=MutatingAdmissionWebhook,AlwaysAdmit'));
  t.strictSame(alone.map(({ name }) => name).sort(), ['AlwaysAdmit', 'MutatingAdmissionWebhook']);
  t.end();
});

const refusals: readonly [string, readonly string[], RegExp][] = [
  ['an unknown flag', [store, '--nmae=x'], /^unknown flag: --nmae$/],
  ['a typo in a flag', [store, '--secure-prot=1'], /^unknown flag: --secure-prot \(did you mean --secure-port\?\)$/],
  ['an unknown shorthand flag', [store, '-x'], /^unknown shorthand flag: 'x' in -x$/],
  ['a positional argument', [store, 'now'], /does not take any arguments, got "now"/],
  ['no value', ['--etcd-servers'], /^flag needs an argument: --etcd-servers$/],
  ['no --etcd-servers', [], /^required flag --etcd-servers is not set$/],
  ['an invalid number', [store, '--secure-port=https'], /invalid argument "https" for "--secure-port"/],
  ['an invalid boolean', [store, '--anonymous-auth=maybe'], /invalid argument "maybe" for "--anonymous-auth"/],
  [
    'an unsupported TLS version',
    [store, '--tls-min-version=VersionTLS10'],
    /--tls-min-version must be one of VersionTLS12, VersionTLS13/,
  ],
  ['an unknown feature gate', [store, '--feature-gates=Nope=true'], /unrecognized feature gate: Nope/],
  ['a feature gate without a value', [store, '--feature-gates=Nope'], /missing bool value for Nope/],
  [
    'a locked feature gate',
    [store, '--feature-gates=ServiceAccountTokenJTI=false'],
    /cannot set feature gate ServiceAccountTokenJTI to false, feature is locked to true/,
  ],
  [
    'tracing',
    [store, '--tracing-config-file=/x'],
    /^--tracing-config-file=\/x is not supported by Kuorum: there is no tracing/,
  ],
  [
    'protobuf in the store',
    [store, '--storage-media-type=application/vnd.kubernetes.protobuf'],
    /is not supported by Kuorum/,
  ],
  ['ABAC', [store, '--authorization-mode=ABAC'], /--authorization-mode=ABAC is not supported by Kuorum: use RBAC/],
  ['an unknown mode', [store, '--authorization-mode=Magic'], /authorization-mode "Magic" is not a valid mode/],
  ['a mode twice', [store, '--authorization-mode=RBAC,RBAC'], /has mode specified more than once/],
  ['an issuer twice', [store, '--service-account-issuer=a', '--service-account-issuer=a'], /is already specified/],
  ['an invalid port range', [store, '--service-node-port-range=5-1'], /for "--service-node-port-range" flag/],
  [
    'an invalid HSTS directive',
    [store, '--strict-transport-security-directives=forever'],
    /allowed values: max-age=expireTime/,
  ],
  ['an invalid address', [store, '--advertise-address=here'], /failed to parse IP: "here"/],
  ['an unknown group', [store, '--runtime-config=nope.example.com/v1=true'], /unknown api groups nope.example.com/],
  ['an unsupported emulated version', [store, '--emulated-version=1.20'], /supported versions are 1\.36 and 1\.37/],
  [
    'an unknown plugin',
    [store, '--enable-admission-plugins=Nonsense'],
    /^enable-admission-plugins plugin "Nonsense" is unknown$/,
  ],
  [
    'a plugin that is both enabled and disabled',
    [store, '--enable-admission-plugins=Priority', '--disable-admission-plugins=Priority'],
    /^\[Priority\] in enable-admission-plugins and disable-admission-plugins overlapped$/,
  ],
];

void t.test('errors about the command line name the flag', (t) => {
  for (const [what, args, words] of refusals) {
    t.throws(() => serverSettings(readApiserverFlags(args)), { message: words, exitCode: 1 }, what);
  }
  t.end();
});

void t.test('flags without effect are accepted, and the log says why', (t) => {
  const { notices } = readApiserverFlags([store, '--watch-cache=false', '--feature-gates=AllAlpha=false']);
  t.match(notices, [
    { level: 'info', text: '--watch-cache has no effect: lists and watches are always served from memory' },
    { level: 'warn', text: /^--feature-gates=AllAlpha=false has no effect/ },
  ]);
  t.strictSame(
    readApiserverFlags([store, '--tracing-config-file=']).notices,
    [],
    'no notice if the flag turns the feature off',
  );
  t.end();
});

/** the flags that kubeadm gives kube-apiserver, with shortened file paths */
const ofKubeadm =
  `--advertise-address=192.0.2.2 --allow-privileged=true --authorization-mode=Node,RBAC --client-ca-file=ca.crt
  --enable-admission-plugins=NodeRestriction --enable-bootstrap-token-auth=true --etcd-cafile=ca.crt --etcd-certfile=c.crt
  --etcd-keyfile=c.key --etcd-servers=https://127.0.0.1:2379 --kubelet-client-certificate=k.crt --kubelet-client-key=k.key
  --kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname --proxy-client-cert-file=p.crt --proxy-client-key-file=p.key
  --requestheader-allowed-names=front-proxy-client --requestheader-client-ca-file=fp.crt
  --requestheader-extra-headers-prefix=X-Remote-Extra- --requestheader-group-headers=X-Remote-Group
  --requestheader-username-headers=X-Remote-User --secure-port=6443
  --service-account-issuer=https://kubernetes.default.svc.cluster.local --service-account-key-file=sa.pub
  --service-account-signing-key-file=sa.key --service-cluster-ip-range=10.96.0.0/12 --tls-cert-file=a.crt
  --tls-private-key-file=a.key`.split(/\s+/);

void t.test('the flags of a kubeadm cluster are accepted', (t) => {
  const { given, asks } = readApiserverFlags(ofKubeadm);
  t.equal(asks, 'run');
  t.ok(given.has('requestheader-client-ca-file'));
  t.end();
});

void t.test('settings follow the flags', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-flags-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const key = join(folder, 'key.pem');
  const pem = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' });
  writeFileSync(key, pem);
  const settings = serverSettings(
    readApiserverFlags([
      store,
      `--service-account-key-file=${key}`,
      '--service-account-max-token-expiration=2h',
      '--authorization-mode=Node,RBAC,AlwaysDeny',
      '--anonymous-auth',
      '--api-audiences=a,b',
      '--service-node-port-range=30000+100',
      '--runtime-config=api/beta=false,apps/v1=true',
      '--feature-gates=GenericWorkload=true',
    ]),
  );
  t.hasStrict(settings, {
    serviceAccounts: { verifyKeys: [pem], maxSeconds: 7200, extends: true, lookup: true },

    anonymous: { enabled: true },
    audiences: ['a', 'b'],
    serviceNodePorts: { first: 30_000, last: 30_100 },
    eventTtlSeconds: 3600,
    featureGates: new Map([['GenericWorkload', true]]),
  });
  t.strictSame(
    [...(settings.runtimeConfig ?? [])],
    [
      ['api/beta', false],
      ['apps/v1', true],
    ],
  );
  t.equal(serverSettings(readApiserverFlags([store])).anonymous, undefined);
  t.end();
});

void t.test('--help lists every flag once', (t) => {
  const help = apiserverHelp();
  const names = [...apiserverFlags, ...foreignFlags].map(({ name }) => name);
  t.equal(new Set(names).size, names.length);
  t.ok(names.length > 150, 'there are over 150 flags, as in kube-apiserver');
  for (const name of names) t.match(help, new RegExp(`--${name}\\b`), name);
  t.end();
});

void t.test('a misspelled key in a configuration file causes an error, or a warning that names the key', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-typos-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const apiVersion = 'apiserver.config.k8s.io/v1';
  const jwt = {
    issuer: { url: 'https://127.0.0.1', audiences: ['a'], audienceMatchPolicy: 'MatchAny' },
    claimMappings: { username: { claim: 'sub', prefix: '' }, uid: { claim: 'sub' } },
    claimValidationRules: [{ claim: 'a', requiredValue: 'b' }],
    userValidationRules: [{ expression: 'true', message: 'm' }],
  };
  const files = {
    'authentication-config': {
      apiVersion,
      kind: 'AuthenticationConfiguration',
      jwt: [jwt],
      anonymous: { enabled: true, conditions: [{ path: '/livez' }] },
    },
    'authorization-config': {
      apiVersion,
      kind: 'AuthorizationConfiguration',
      authorizers: [{ type: 'RBAC', name: 'a', webhook: null }],
    },
    'audit-policy-file': {
      apiVersion: 'audit.k8s.io/v1',
      kind: 'Policy',
      rules: [{ level: 'None', users: ['a'], resources: [{ group: 'apps' }] }],
    },
    'encryption-provider-config': {
      apiVersion,
      kind: 'EncryptionConfiguration',
      resources: [{ resources: ['secrets'], providers: [{ identity: {}, aesgcm: null }] }],
    },
    'egress-selector-config-file': {
      apiVersion: 'apiserver.k8s.io/v1beta1',
      kind: 'EgressSelectorConfiguration',
      egressSelections: [],
    },
    'admission-control-config-file': { apiVersion, kind: 'AdmissionConfiguration', plugins: [] },
  };
  const warnedFields = async (flag: string, text: string): Promise<string[]> => {
    const path = join(folder, flag);
    writeFileSync(path, text);
    const fields: string[] = [];
    const log = { ...silentLog, warn: ({ field }: { field?: string }) => field && fields.push(field) };
    const flags = readApiserverFlags([store, `--${flag}=${path}`, `--audit-log-path=${folder}/log`]);
    await serverSettings(flags, log).audit?.sink.close();
    return fields;
  };
  const random = seededRandom(1);
  for (const [flag, document] of Object.entries(files)) {
    const text = JSON.stringify(document);
    t.strictSame(await warnedFields(flag, text), [], flag);
    for (const { 0: key, index } of text.matchAll(/\w+(?=":)/g)) {
      const at = index + random.below(key.length);
      const misspelled = `${text.slice(0, at)}_${text.slice(at + 1)}`;
      const typo = misspelled.slice(index, index + key.length);
      const fields = await warnedFields(flag, misspelled).catch(() => undefined);
      t.ok(fields === undefined || fields[0]?.endsWith(typo), `${flag}: ${typo}`);
    }
  }
  const text = JSON.stringify(files['authentication-config']).replace('requiredValue', 'value');
  t.strictSame(await warnedFields('authentication-config', text), ['jwt[0].claimValidationRules[0].value']);
});

void t.test('a flag that needs another flag causes a warning without it', (t) => {
  const warned = (...flags: string[]): object[] =>
    readApiserverFlags([store, ...flags]).notices.map(({ fields }) => fields);
  for (const flag of ['--oidc-groups-claim', '--audit-policy-file', '--encryption-provider-config-automatic-reload']) {
    t.strictSame(warned(`${flag}=true`), [{ flags: [flag] }]);
  }
  t.strictSame(warned('--etcd-certfile=c', '--etcd-keyfile=k'), [{ flags: ['--etcd-certfile', '--etcd-keyfile'] }]);
  t.strictSame(warned('--oidc-groups-claim=g', '--oidc-issuer-url=https://a', '--audit-log-path='), []);
  t.end();
});

void t.test('--event-ttl and --min-request-timeout accept 0', (t) => {
  const settings = serverSettings(readApiserverFlags([store, '--event-ttl=0', '--min-request-timeout=0']));
  t.hasStrict(settings, { eventTtlSeconds: 0, watchSecondsMin: 0 });
  t.equal(serverSettings(readApiserverFlags([store, '--event-ttl=500ms'])).eventTtlSeconds, 1, 'only 0 means forever');
  t.end();
});
