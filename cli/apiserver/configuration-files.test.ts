import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { stringify } from 'yaml';
import { readPolicyFile } from '../../apiserver/audit-files.ts';
import { clientPemNow } from '../../base/crypto/client-pem.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { TestCa } from '../../testing/certificates.ts';
import { eventually } from '../../testing/eventually.ts';
import { wrongTypeFaults } from '../../testing/wrong-types.ts';
import { readApiserverFlags } from './read-flags.ts';
import { serverSettings } from './server-settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'kuorum-configuration-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

function fileWith(name: string, document: unknown): string {
  const path = join(folder, name);
  writeFileSync(path, typeof document === 'string' ? document : JSON.stringify(document));
  return path;
}

const settingsOf = (flags: readonly string[], log?: Log): ReturnType<typeof serverSettings> =>
  serverSettings(readApiserverFlags(['--etcd-servers=http://127.0.0.1:2379', ...flags]), log);

function load(flag: string, document: unknown, log: Log = silentLog): void {
  const path = fileWith(flag, document);
  if (flag === 'audit-policy-file') readPolicyFile(`--${flag}`, path, log);
  else settingsOf([`--${flag}=${path}`], log);
}

const head = (kind: string, apiVersion = 'apiserver.config.k8s.io/v1'): object => ({ apiVersion, kind });
const cipher = { keys: [{ name: 'k', secret: Buffer.alloc(32).toString('base64') }] };

const kubeconfig = {
  'current-context': 'c',
  clusters: [
    {
      name: 'c',
      cluster: { server: 'https://127.0.0.1:1', 'insecure-skip-tls-verify': false, 'tls-server-name': 'a' },
    },
  ],
  contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
  users: [{ name: 'u', user: { token: 't', as: 'ada', 'as-groups': ['dev'] } }],
};

const jwt = {
  issuer: {
    url: 'https://127.0.0.1:1',
    discoveryURL: 'https://127.0.0.1:2',
    audiences: ['a'],
    audienceMatchPolicy: 'MatchAny',
    certificateAuthority: '',
    egressSelectorType: '',
  },
  claimMappings: {
    username: { claim: 'sub', prefix: '' },
    groups: { expression: 'claims.groups' },
    uid: { claim: 'sub' },
    extra: [{ key: 'example.com/a', valueExpression: 'claims.a' }],
  },
  claimValidationRules: [
    { claim: 'hd', requiredValue: 'x' },
    { expression: 'true', message: 'm' },
  ],
  userValidationRules: [{ expression: 'true', message: 'm' }],
};

const webhook = {
  timeout: '3s',
  authorizedTTL: '1s',
  unauthorizedTTL: '1s',
  cacheAuthorizedRequests: true,
  cacheUnauthorizedRequests: false,
  failurePolicy: 'Deny',
  subjectAccessReviewVersion: 'v1',
  matchConditionSubjectAccessReviewVersion: 'v1',
  connectionInfo: { type: 'KubeConfigFile', kubeConfigFile: fileWith('kubeconfig', kubeconfig) },
  matchConditions: [{ expression: 'true' }],
};

const podSecurity = {
  ...head('PodSecurityConfiguration', 'pod-security.admission.config.k8s.io/v1'),
  defaults: { enforce: 'restricted', 'enforce-version': 'latest' },
  exemptions: { usernames: ['a'], namespaces: ['b'], runtimeClasses: ['c'] },
};

const validFiles = {
  'authentication-token-webhook-config-file': kubeconfig,
  'authentication-config': {
    ...head('AuthenticationConfiguration'),
    jwt: [jwt],
    anonymous: { enabled: true, conditions: [{ path: '/livez' }] },
  },
  'authorization-config': {
    ...head('AuthorizationConfiguration'),
    authorizers: [
      { type: 'Webhook', name: 'w', webhook },
      { type: 'RBAC', name: 'r' },
    ],
  },
  'audit-policy-file': {
    ...head('Policy', 'audit.k8s.io/v1'),
    omitStages: ['Panic'],
    omitManagedFields: true,
    rules: [
      { level: 'None', users: ['a'], userGroups: ['g'], verbs: ['get'], nonResourceURLs: ['/healthz*'] },
      {
        level: 'Request',
        namespaces: ['n'],
        omitStages: ['Panic'],
        omitManagedFields: false,
        resources: [{ group: '', resources: ['events'], resourceNames: ['e'] }],
      },
    ],
  },
  'admission-control-config-file': {
    ...head('AdmissionConfiguration'),
    plugins: [
      { name: 'PodSecurity', path: '', configuration: podSecurity },
      {
        name: 'ValidatingAdmissionWebhook',
        configuration: { ...head('WebhookAdmissionConfiguration'), staticManifestsDir: '' },
      },
    ],
  },
  'encryption-provider-config': {
    ...head('EncryptionConfiguration'),
    resources: [
      {
        resources: ['secrets'],
        providers: [{ aesgcm: cipher }, { aescbc: cipher }, { secretbox: cipher }, { identity: {} }],
      },
    ],
  },
  'egress-selector-config-file': {
    ...head('EgressSelectorConfiguration', 'apiserver.k8s.io/v1beta1'),
    egressSelections: [
      {
        name: 'cluster',
        connection: { proxyProtocol: 'HTTPConnect', transport: { tcp: { url: 'http://127.0.0.1:1' } } },
      },
      {
        name: 'controlplane',
        connection: { proxyProtocol: 'HTTPConnect', transport: { uds: { udsName: join(folder, 'proxy') } } },
      },
    ],
  },
};

for (const [flag, valid] of Object.entries(validFiles)) {
  void t.test(`--${flag} refuses a value of the wrong type in any field`, async (t) => {
    t.strictSame(await wrongTypeFaults(valid, (document) => load(flag, document)), []);
  });
}

void t.test('the refusal of a wrong type names the flag and the field', (t) => {
  const flag = 'authentication-config';
  const document = { ...validFiles[flag], jwt: [{ ...jwt, claimValidationRules: { claim: 'hd' } }] };
  t.throws(() => load(flag, document), /^--authentication-config .*: jwt\[0\]\.claimValidationRules must be a list$/);
  t.end();
});

void t.test('an unknown field causes only a warning', (t) => {
  const flag = 'audit-policy-file';
  const logged: unknown[] = [];
  load(flag, { ...validFiles[flag], rulez: [] }, { ...silentLog, warn: (fields: unknown) => void logged.push(fields) });
  t.strictSame(logged, [{ flag, field: 'rulez' }]);
  t.end();
});

const withJwt = (fields: object): object => ({ ...validFiles['authentication-config'], jwt: [{ ...jwt, ...fields }] });

const loadExpression = {
  claims: (expression: string) => load('authentication-config', withJwt({ claimValidationRules: [{ expression }] })),
  user: (expression: string) => load('authentication-config', withJwt({ userValidationRules: [{ expression }] })),
  request: (expression: string) =>
    load('authorization-config', {
      ...head('AuthorizationConfiguration'),
      authorizers: [{ type: 'Webhook', name: 'w', webhook: { ...webhook, matchConditions: [{ expression }] } }],
    }),
};

void t.test('a misspelled field in an expression is refused with its file, its place and its name', (t) => {
  const random = seededRandom(1);
  const cases = [
    ['user', 'user.username != user.uid && size(user.groups) > size(user.extra)'],
    ['request', 'request.user != request.uid && size(request.groups) > size(request.extra)'],
    ['request', 'has(request.nonResourceAttributes) && request.nonResourceAttributes.path == ""'],
    ['request', 'request.resourceAttributes.namespace == request.resourceAttributes.subresource'],
    ['request', 'request.?resourceAttributes.?fieldSelector.?rawSelector == optional.of("")'],
    ['request', 'request.resourceAttributes.labelSelector.requirements.all(r, r.key in r.values)'],
    ['request', '"uid" in request && request["user"] == request.uid'],
  ] as const;
  for (const [variable, text] of cases) {
    loadExpression[variable](text);
    for (const { 0: field, index } of text.matchAll(/(?<=\.\??)\w+\b(?!\()/g)) {
      const at = index + random.below(field.length);
      const misspelled = `${text.slice(0, at)}X${text.slice(at + 1)}`;
      const typo = misspelled.slice(index, index + field.length);
      const message = new RegExp(`^--\\S+ ${folder}.*\\[0\\]\\.expression: [^]*undefined field '${typo}'`);
      t.throws(() => loadExpression[variable](misspelled), { message }, misspelled);
    }
  }
  t.end();
});

void t.test('a condition is refused only if it cannot be true', (t) => {
  t.throws(() => loadExpression.claims('"x"'), /claimValidationRules\[0\]\.expression: .* must be a bool, not string/);
  t.throws(() => loadExpression.user('user.username'), /must be a bool, not string/);
  t.throws(() => loadExpression.request('request.groups == "dev"'), /no matching overload/);
  t.doesNotThrow(() => loadExpression.claims('claims.email_verified'));
  t.doesNotThrow(() => loadExpression.request('request.resourceAttributes["verb"] == "get"'));
  t.end();
});

void t.test('a file that lacks the expected certificate or key is refused with its flag', async (t) => {
  const ca = await TestCa.make('CN=ca');
  const pair = await ca.issue('CN=a');
  const cert = fileWith('a.crt', pair.cert);
  const key = fileWith('a.key', pair.key);
  const valid = {
    'client-ca-file': fileWith('both.pem', `${pair.key}\n${ca.cert}`),
    'requestheader-client-ca-file': cert,
    'oidc-ca-file': cert,
    'etcd-cafile': cert,
    'etcd-certfile': cert,
    'etcd-keyfile': key,
    'kubelet-certificate-authority': cert,
    'kubelet-client-certificate': cert,
    'kubelet-client-key': key,
    'proxy-client-cert-file': cert,
    'proxy-client-key-file': key,
    'service-account-signing-key-file': key,
    'service-account-key-file': cert,
  };
  const start = (changed: object): unknown =>
    settingsOf([
      '--oidc-issuer-url=https://127.0.0.1:1',
      '--oidc-client-id=a',
      ...Object.entries({ ...valid, ...changed }).map(([flag, path]) => `--${flag}=${path}`),
    ]);
  start({ 'oidc-ca-file': fileWith('empty', '') });
  const cut = fileWith('cut.crt', pair.cert.slice(0, 200));
  for (const flag of Object.keys(valid)) t.throws(() => start({ [flag]: cut }), new RegExp(`^--${flag} .*cut.crt: a `));
  t.throws(() => start({ 'client-ca-file': key }), /a certificate in PEM format is expected/);
  t.throws(() => start({ 'proxy-client-cert-file': fileWith('ca.crt', ca.cert) }), /key does not match/);
  const issuer = { ...jwt.issuer, certificateAuthority: cert };
  t.throws(() => load('authentication-config', withJwt({ issuer })), /issuer\.certificateAuthority: a certificate/);
  const clusters = [{ name: 'c', cluster: { server: 'https://127.0.0.1:1', 'certificate-authority': key } }];
  const flag = 'authentication-token-webhook-config-file';
  t.throws(() => load(flag, { ...kubeconfig, clusters }), /certificate-authority: a certificate/);
});

void t.test('a renewed client certificate takes effect once its key matches', async (t) => {
  const ca = await TestCa.make('CN=ca');
  const old = await ca.issue('CN=old');
  const renewed = await ca.issue('CN=renewed');
  const cert = fileWith('client.crt', old.cert);
  const key = fileWith('client.key', old.key);
  const flags = [
    `--etcd-cafile=${fileWith('ca.crt', ca.cert)}`,
    ...['etcd-certfile', 'kubelet-client-certificate', 'proxy-client-cert-file'].map((flag) => `--${flag}=${cert}`),
    ...['etcd-keyfile', 'kubelet-client-key', 'proxy-client-key-file'].map((flag) => `--${flag}=${key}`),
  ];
  const { etcdTls, kubeletClient, proxyClient } = settingsOf(flags);
  const inUse = () => [etcdTls, kubeletClient, proxyClient].map((pem) => clientPemNow(pem!).cert);
  writeFileSync(cert, renewed.cert);
  t.strictSame(inUse(), [old.cert, old.cert, old.cert]);
  writeFileSync(key, renewed.key);
  t.strictSame(inUse(), [renewed.cert, renewed.cert, renewed.cert]);
  t.equal(clientPemNow(etcdTls!).ca, ca.cert);
});

void t.test('a changed CA of the kubelets takes effect once it is valid', async (t) => {
  const old = await TestCa.make('CN=old');
  const renewed = await TestCa.make('CN=renewed');
  const { cert, key } = await old.issue('CN=client');
  const ca = fileWith('kubelet-ca.crt', old.cert);
  const pair = [
    `--kubelet-client-certificate=${fileWith('kubelet.crt', cert)}`,
    `--kubelet-client-key=${fileWith('kubelet.key', key)}`,
  ];
  const clients = [[], pair].map((flags) => settingsOf([`--kubelet-certificate-authority=${ca}`, ...flags]));
  const inUse = () => clients.map(({ kubeletClient }) => clientPemNow(kubeletClient!).ca);
  for (const cut of ['', renewed.cert.slice(0, 200)]) {
    writeFileSync(ca, cut);
    t.strictSame(inUse(), [old.cert, old.cert]);
  }
  const both = `${old.cert}\n${renewed.cert}`;
  writeFileSync(ca, both);
  t.strictSame(inUse(), [both, both]);
});

void t.test('a reload of a file that is cut off or misspelled changes nothing, and the log says why', async (t) => {
  const random = seededRandom(1);
  const conditional = { ...webhook, matchConditions: [{ expression: 'request.user == "a"' }] };
  const files = {
    'authentication-config': withJwt({ userValidationRules: [{ expression: 'user.uid == "a"' }] }),
    'authorization-config': {
      ...head('AuthorizationConfiguration'),
      authorizers: [
        { name: 'node', type: 'Node' },
        { name: 'w', type: 'Webhook', webhook: conditional },
        { name: 'rbac', type: 'RBAC' },
      ],
    },
  };
  /** Starts with the text `before` and writes `after`. Returns the log's lines, and whether the settings changed. */
  const reload = async (flag: string, name: string, before: string, after: string): Promise<unknown[]> => {
    const levels: string[] = [];
    const log = { ...silentLog, info: () => void levels.push('info'), error: () => void levels.push('error') };
    const settings = settingsOf([`--${flag}=${fileWith(name, before)}`], log);
    const current = flag === 'authentication-config' ? settings.jwt : settings.authorizers;
    const initial = current?.();
    fileWith(name, after);
    await eventually(`the poll of ${name}`, () => levels.length > 0);
    return [...levels, current?.() === initial ? 'kept' : 'changed'];
  };
  const checks = Object.entries(files).flatMap(([flag, document]) => {
    const text = stringify(document);
    const cuts = Array.from(text.trimEnd().matchAll(/\n/g), ({ index }) => index);
    cuts.push(...Array.from({ length: 20 }, () => random.below(text.length - 1)));
    const wrong = [...cuts.map((end) => text.slice(0, end)), text.replace(/\.(uid|user) ==/, '.name ==')];
    return [
      ...wrong.map(async (after, i) =>
        t.strictSame(await reload(flag, `${flag}-${i}`, text, after), ['error', 'kept']),
      ),
      reload(flag, `${flag}-valid`, text, text.replace('== "a"', '== "b"')).then((outcome) =>
        t.strictSame(outcome, ['info', 'changed'], 'a valid change takes effect'),
      ),
    ];
  });
  await Promise.all(checks);
});

/** Returns the fields that the warnings about a file name. */
function warnedFields(flag: string, document: unknown, ...flags: string[]): unknown[] {
  const fields: unknown[] = [];
  const log = { ...silentLog, warn: ({ field }: { field?: string }) => void fields.push(field) };
  void settingsOf([`--${flag}=${fileWith(flag, document)}`, ...flags], log).audit?.sink.close();
  return fields;
}

const admissionWith = (...configurations: object[]): object => ({
  ...head('AdmissionConfiguration'),
  plugins: configurations.map((fields) => ({ name: 'PodSecurity', configuration: { ...podSecurity, ...fields } })),
});

void t.test('the first entry of an admission plugin applies, and a second one causes a warning', (t) => {
  const flag = 'admission-control-config-file';
  const document = admissionWith({}, { exemptions: { usernames: ['second'] } });
  t.strictSame(warnedFields(flag, document), ['plugins[1]']);
  const { admission } = settingsOf([`--${flag}=${fileWith(flag, document)}`]);
  t.strictSame(admission?.podSecurity?.exemptions, podSecurity.exemptions);
  t.end();
});

void t.test('a field that has no effect causes a warning that names it', (t) => {
  for (const [flag, valid] of Object.entries(validFiles)) t.strictSame(warnedFields(flag, valid), [], flag);
  const admission = 'admission-control-config-file';
  const exemptions = { namespaces: ['kube-*', 'a', 'a'], usernames: ['*'] };
  t.strictSame(warnedFields(admission, admissionWith({ exemptions })), [
    'plugins[0].configuration.exemptions.namespaces',
  ]);
  t.strictSame(warnedFields(admission, admissionWith({}), '--disable-admission-plugins=PodSecurity'), ['plugins[0]']);
  const authorization = {
    ...head('AuthorizationConfiguration'),
    authorizers: [{ type: 'RBAC', name: 'RBAC', webhook }],
  };
  t.strictSame(warnedFields('authorization-config', authorization), ['authorizers[0].webhook']);
  const rules = [{ level: 'None', resources: [{ group: '*' }, { group: 'apps/v1' }] }];
  const policy = { ...validFiles['audit-policy-file'], rules };
  t.strictSame(warnedFields('audit-policy-file', policy, `--audit-log-path=${folder}/new/folder/log`), [
    'rules[0].resources[1].group',
  ]);
  t.equal(warnedFields('authentication-config', withJwt({}), `--service-account-issuer=${jwt.issuer.url}`).length, 1);
  t.end();
});

void t.test('an encryption file may have the older kind EncryptionConfig', (t) => {
  const flag = 'encryption-provider-config';
  t.strictSame(warnedFields(flag, { ...validFiles[flag], ...head('EncryptionConfig', 'v1') }), []);
  t.end();
});

void t.test('an encryption rule for a resource that cannot exist causes a warning', (t) => {
  const flag = 'encryption-provider-config';
  const warned = (name: string): unknown[] =>
    warnedFields(flag, { ...validFiles[flag], resources: [{ resources: [name], providers: [{ aesgcm: cipher }] }] });
  for (const name of ['secret', 'secrets.v1', 'deployments', 'deployment.apps', '*.core']) {
    t.strictSame(warned(name), ['resources[0].resources[0]'], name);
  }
  for (const name of ['events', 'deployments.apps', 'widgets.example.com', '*.apps', '*.', '*.*']) {
    t.strictSame(warned(name), [], name);
  }
  t.end();
});

void t.test('the refusal of a wrong kind names the expected one', (t) => {
  for (const flag of ['authentication-config', 'authorization-config', 'egress-selector-config-file']) {
    t.throws(() => load(flag, head('Pod')), /: apiserver\S+, \w+Configuration is expected$/, flag);
  }
  t.end();
});

void t.test('an admission plugin’s inline configuration overrides its path', (t) => {
  const configuration = head('PodSecurityConfiguration', 'pod-security.admission.config.k8s.io/v1');
  const plugins = [{ name: 'PodSecurity', path: 'missing.yaml', configuration }];
  const fields: unknown[] = [];
  const log = { ...silentLog, warn: ({ field }: { field?: string }) => fields.push(field) };
  load('admission-control-config-file', { ...head('AdmissionConfiguration'), plugins }, log);
  t.strictSame(fields, ['plugins[0].path']);
  t.end();
});
