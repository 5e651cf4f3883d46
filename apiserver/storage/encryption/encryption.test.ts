import { createCipheriv } from 'node:crypto';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { encodeObject } from '../../../api/codec/protobuf.ts';
import { startTestServer } from '../../../testing/api-server.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { readEncryptionConfiguration, transformerFor, type Transformers } from './encryption-configuration.ts';

const key = (bytes: number, fill: number): string => Buffer.alloc(bytes, fill).toString('base64');
const keys = (...named: [name: string, secret: string][]): object => ({
  keys: named.map(([name, secret]) => ({ name, secret })),
});
const configuration = (...rules: [resources: string[], ...providers: object[]][]): object => ({
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: rules.map(([resources, ...providers]) => ({ resources, providers })),
});
const gcm = (...named: [string, string][]): object => ({ aesgcm: keys(...named) });
const identity = { identity: {} };
const secrets = { group: '', resource: 'secrets' };
const at = '/registry/secrets/default/a';

void t.test('values are encrypted and decrypted', (t) => {
  for (const [kind, secret] of [
    ['aesgcm', key(16, 1)],
    ['aesgcm', key(32, 1)],
    ['aescbc', key(24, 1)],
    ['aescbc', `${key(32, 1)}\r\n`],
    ['aescbc', `${'x'.repeat(43)}=`], // the unused last bits are not zero
    ['secretbox', key(32, 1)],
  ] as const) {
    const read = readEncryptionConfiguration(configuration([['secrets'], { [kind]: keys(['k1', secret]) }, identity]));
    const transformer = transformerFor(read, secrets);
    const plain = Buffer.from('{"data":{"password":"hunter2"}}');
    const sealed = Buffer.from(transformer?.seal(plain, at) ?? []);
    t.equal(sealed.subarray(0, `k8s:enc:${kind}:v1:k1:`.length).toString(), `k8s:enc:${kind}:v1:k1:`);
    t.notOk(sealed.includes('hunter2'), 'the plaintext is not visible');
    const opened = transformer?.open(sealed, at);
    t.equal(Buffer.from(opened?.value ?? []).toString(), plain.toString());
    t.equal(opened?.form, `k8s:enc:${kind}:v1:k1:`);
    sealed[sealed.length - 1]! ^= 1;
    if (kind !== 'aescbc') t.throws(() => transformer?.open(sealed, at), 'a modified ciphertext is rejected');
    t.strictSame(transformer?.open(plain, at).form, '', 'unencrypted values are read as they are');
  }
  t.end();
});

void t.test('AES-GCM has Kubernetes’ layout: nonce, ciphertext, tag, with the etcd key as associated data', (t) => {
  const nonce = Buffer.alloc(12, 7);
  const cipher = createCipheriv('aes-256-gcm', Buffer.alloc(32, 1), nonce).setAAD(Buffer.from(at));
  const sealed = Buffer.concat([cipher.update('x'), cipher.final()]);
  const stored = Buffer.concat([Buffer.from('k8s:enc:aesgcm:v1:k1:'), nonce, sealed, cipher.getAuthTag()]);
  const transformer = transformerFor(
    readEncryptionConfiguration(configuration([['secrets'], gcm(['k1', key(32, 1)])])),
    secrets,
  );
  t.equal(Buffer.from(transformer?.open(stored, at).value ?? []).toString(), 'x');
  t.throws(
    () => transformer?.open(stored, '/registry/secrets/default/b'),
    /message authentication failed/,
    'a value that was moved to another etcd key is rejected',
  );
  t.end();
});

void t.test('the most specific rule that matches a resource wins', (t) => {
  const read = readEncryptionConfiguration(
    configuration(
      [['secrets'], gcm(['a', key(16, 1)])],
      [['*.apps'], gcm(['b', key(16, 1)])],
      [['*.'], identity],
      [['*.*'], gcm(['d', key(16, 1)])],
    ),
  );
  const form = (group: string, resource: string): string | undefined => transformerFor(read, { group, resource })?.form;
  t.equal(form('', 'secrets'), 'k8s:enc:aesgcm:v1:a:');
  t.equal(form('apps', 'deployments'), 'k8s:enc:aesgcm:v1:b:');
  t.equal(form('', 'configmaps'), '');
  t.equal(form('example.com', 'widgets'), 'k8s:enc:aesgcm:v1:d:');
  t.end();
});

const bad: readonly [what: string, document: object, message: RegExp][] = [
  ['another kind', { kind: 'Secret' }, /EncryptionConfiguration is expected/],
  ['no rules', configuration(), /resources: Required value: at least one resources is required/],
  [
    'a short key',
    configuration([['secrets'], gcm(['a', key(15, 1)])]),
    /keys\[0\]\.secret: Invalid value: "REDACTED": secret is not of the expected length, got 15, expected one of \[16 24 32\]/,
  ],
  ['a key that is not base64', configuration([['secrets'], gcm(['a', 'hello'])]), /secrets must be base64 encoded/],
  [
    'two providers in one entry',
    configuration([['secrets'], { ...identity, ...gcm(['a', key(16, 1)]) }]),
    /more than one provider specified in a single element/,
  ],
  ['no provider', configuration([['secrets'], {}]), /provider does not contain any of the expected providers/],
  [
    'a KMS provider',
    configuration([['secrets'], { kms: { name: 'x' } }]),
    /key management services are not supported by Kuorum/,
  ],
  ['a bare wildcard', configuration([['*'], identity]), /use '\*\.' to encrypt all the resources from core API group/],
  [
    'a masked rule',
    configuration([['*.'], identity], [['secrets'], identity]),
    /resource "secrets" is masked by earlier rule "\*\."/,
  ],
  ['an overlap', configuration([['secrets', '*.'], identity]), /using overlapping resources/],
];

void t.test('errors in a configuration have Kubernetes’ messages, and never show a secret', (t) => {
  for (const [what, document, message] of bad) t.throws(() => readEncryptionConfiguration(document), message, what);
  t.end();
});

void t.test('an API server on an encrypted store', async (t) => {
  const etcd = new MemoryEtcd();
  const raw = etcd.client();
  let current: Transformers = readEncryptionConfiguration(configuration([['secrets'], gcm(['k1', key(32, 1)])]));
  const server = await startTestServer({ etcdClient: etcd.client(), encryption: () => current, log: silentLog });
  t.teardown(() => server.stop());
  const { admin } = server;
  const path = '/api/v1/namespaces/default/secrets';
  const stored = async (name: string): Promise<Buffer> =>
    Buffer.from((await raw.range({ key: `/registry/secrets/default/${name}` })).kvs[0]?.value ?? []);

  const secret = { metadata: { name: 'a' }, stringData: { password: 'hunter2' } };
  t.equal((await admin.request('POST', path, { body: secret })).status, 201);
  t.ok((await stored('a')).toString('latin1').startsWith('k8s:enc:aesgcm:v1:k1:'));
  t.hasStrict((await admin.request('GET', `${path}/a`)).json, { data: { password: 'aHVudGVyMg==' } });
  t.equal(((await admin.request('GET', path)).json['items'] as object[]).length, 1, 'the watch cache decrypts, too');

  await t.test('rewriting an object encrypts it with the new key', async (t) => {
    current = readEncryptionConfiguration(configuration([['secrets'], gcm(['k2', key(32, 2)], ['k1', key(32, 1)])]));
    const { json } = await admin.request('GET', `${path}/a`);
    t.equal((await admin.request('PUT', `${path}/a?dryRun=All`, { body: json })).status, 200);
    t.ok((await stored('a')).toString('latin1').startsWith('k8s:enc:aesgcm:v1:k1:'), 'a dry run keeps the old key');
    t.equal((await admin.request('PUT', `${path}/a`, { body: json })).status, 200);
    t.ok((await stored('a')).toString('latin1').startsWith('k8s:enc:aesgcm:v1:k2:'));
  });

  await t.test('rewriting an object encrypts it after a reload has added its resource', async (t) => {
    const maps = '/api/v1/namespaces/default/configmaps';
    const { json } = await admin.request('POST', maps, { body: { metadata: { name: 'a' } } });
    await admin.request('GET', maps); // waits until the watch cache has the object
    const providers = [gcm(['k2', key(32, 2)], ['k1', key(32, 1)]), identity];
    current = readEncryptionConfiguration(configuration([['secrets', 'configmaps'], ...providers]));
    await admin.request('PUT', `${maps}/a`, { body: json });
    const [kv] = (await raw.range({ key: '/registry/configmaps/default/a' })).kvs;
    t.match(Buffer.from(kv!.value).toString('latin1'), /^k8s:enc:aesgcm:v1:k2:/);
    await admin.request('DELETE', `${maps}/a`);
  });

  await t.test('a Secret stored in kube-apiserver’s format, encrypted protobuf, is readable', async (t) => {
    const object = { metadata: { name: 'p', namespace: 'default', uid: 'u' }, data: { x: 'eA==' }, type: 'Opaque' };
    const bytes = encodeObject(object, { group: '', version: 'v1', kind: 'Secret' });
    const at = '/registry/secrets/default/p';
    const value = transformerFor(current, secrets)?.seal(bytes, at) ?? bytes;
    await raw.write({ guards: [], operations: [{ put: { key: at, value } }] });
    t.hasStrict((await admin.request('GET', `${path}/p`)).json, {
      kind: 'Secret',
      data: { x: 'eA==' },
      type: 'Opaque',
    });
  });

  await t.test('a value that cannot be decrypted causes an error in both get and list', async (t) => {
    current = readEncryptionConfiguration(configuration([['secrets'], gcm(['k3', key(32, 3)])]));
    const other = await startTestServer({ etcdClient: etcd.client(), encryption: () => current, log: silentLog });
    t.teardown(() => other.stop());
    const message =
      /unable to transform key "\/registry\/secrets\/default\/a": no matching key was found for the provided AES/;
    const streamed = `${path}?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&timeoutSeconds=1`;
    for (const asked of [`${path}/a`, `${path}/a?resourceVersion=0`, path, streamed]) {
      const answer = await other.admin.request('GET', asked);
      t.equal(answer.status, 500);
      t.match(answer.json['message'], message);
    }
    t.match((await other.admin.request('GET', path)).json, {
      reason: /^StorageReadError$/,
      details: { kind: /^secrets$/, causes: [{ field: '/registry/secrets/default/a' }, { field: /\/p$/ }] },
    });
    t.equal((await other.admin.request('GET', '/api/v1/configmaps')).status, 200, 'other kinds still work');

    const gone = `${path}/a?ignoreStoreReadErrorWithClusterBreakingPotential=true`;
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
    const role = {
      metadata: { name: 'cleaner' },
      rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['delete'] }],
    };
    const subjects = [{ kind: 'User', name: 'cleaner', apiGroup: 'rbac.authorization.k8s.io' }];
    const roleRef = { kind: 'Role', name: 'cleaner', apiGroup: 'rbac.authorization.k8s.io' };
    await other.admin.request('POST', `${rbac}/roles`, { body: role });
    await other.admin.request('POST', `${rbac}/rolebindings`, { body: { ...role, subjects, roleRef } });
    const refused = await other.admin.request('DELETE', gone, { headers: { 'impersonate-user': 'cleaner' } });
    t.match(refused, { status: 403, text: /cannot unsafe-delete-ignore-read-errors resource/ });
    t.equal((await other.admin.request('DELETE', `${path}/a`)).status, 500, 'a normal delete reads the object first');
    t.equal((await other.admin.request('DELETE', `${gone}&dryRun=All`)).status, 200);
    t.equal((await other.admin.request('DELETE', `${gone}&gracePeriodSeconds=0`)).status, 422);
    const fresh = { metadata: { name: 'fresh' } };
    t.equal((await other.admin.request('POST', path, { body: fresh })).status, 201);
    t.equal(
      (await other.admin.request('DELETE', gone.replace('/a?', '/fresh?'))).status,
      409,
      'an unsafe delete is refused for a readable object',
    );
    t.equal((await other.admin.request('DELETE', gone)).status, 200);
    t.equal((await other.admin.request('DELETE', gone)).status, 404);
    t.equal((await other.admin.request('DELETE', gone.replace('/a?', '/p?'))).status, 200);
    t.hasStrict((await other.admin.request('GET', path)).json, { items: [{ metadata: { name: 'fresh' } }] });
  });
});

void t.test('the error for a value without a provider says which one is missing', (t) => {
  const read = readEncryptionConfiguration(configuration([['secrets'], gcm(['k1', key(32, 1)])]));
  const open = (text: string): unknown => transformerFor(read, secrets)?.open(Buffer.from(text), at);
  t.throws(() => open('{}'), /the provider identity is not configured/);
  t.throws(() => open('k8s:enc:aescbc:v1:k1:x'), /the provider that encrypted the value/);
  t.end();
});
