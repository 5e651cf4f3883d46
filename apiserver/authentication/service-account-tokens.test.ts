import { createHmac, createPrivateKey, createPublicKey, generateKeyPairSync, sign } from 'node:crypto';
import t from 'tap';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { signToken } from '../../base/crypto/json-web-token.ts';
import { fakeContext, FakeStore } from '../testing/fake-context.ts';
import { ServiceAccountTokens } from './service-account-tokens.ts';

const pem = (type: 'rsa' | 'ec'): string =>
  (type === 'rsa'
    ? generateKeyPairSync('rsa', { modulusLength: 2048 })
    : generateKeyPairSync('ec', { namedCurve: 'P-256' })
  ).privateKey.export({ type: 'pkcs8', format: 'pem' });

const start = Date.parse('2026-01-01T00:00:00Z');
const rsa = pem('rsa');
const ec = pem('ec');

async function setup(
  signingKey: string,
): Promise<{ store: FakeStore; clock: { now: number }; tokens: ServiceAccountTokens }> {
  const store = new FakeStore();
  await store.ensure('', 'serviceaccounts', { metadata: { name: 's', namespace: 'n', uid: 'u1' } });
  await store.ensure('', 'serviceaccounts', { metadata: { name: 'other', namespace: 'n', uid: 'u2' } });
  await store.ensure('', 'pods', {
    metadata: { name: 'p', namespace: 'n', uid: 'p1' },
    spec: { serviceAccountName: 's', nodeName: 'node-1' },
  });
  await store.ensure('', 'nodes', { metadata: { name: 'node-1', uid: 'n1' } });
  const clock = { now: start };
  return { store, clock, tokens: new ServiceAccountTokens({ store, nowMs: () => clock.now, signingKey }) };
}

const tokenOf = (request: KubeObject): string => (request['status'] as { token: string }).token;

for (const [name, key] of [
  ['RSA', rsa],
  ['EC', ec],
] as const) {
  void t.test(`a token signed with ${name} authenticates its account until expiry`, async (t) => {
    const { tokens, clock } = await setup(key);
    const request = await tokens.mint({ kind: 'TokenRequest', spec: { expirationSeconds: 600 } }, 'n', 's');
    t.hasStrict(request, { status: { expirationTimestamp: '2026-01-01T00:10:00Z' } });
    t.hasStrict(await tokens.authenticateToken(tokenOf(request)), {
      name: 'system:serviceaccount:n:s',
      uid: 'u1',
      groups: ['system:serviceaccounts', 'system:serviceaccounts:n'],
    });
    const passesAt = async (seconds: number): Promise<boolean> => {
      clock.now = start + seconds * 1000;
      return (await tokens.authenticateToken(tokenOf(request))) !== undefined;
    };
    t.ok(await passesAt(660), 'a minute of leeway after expiry');
    t.notOk(await passesAt(661), 'expired');
    t.ok(await passesAt(-60), 'signed by a server whose clock is a minute ahead');
    t.notOk(await passesAt(-61), 'not valid yet');
  });
}

const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');

void t.test('invalid tokens identify no user', async (t) => {
  const { tokens, store } = await setup(rsa);
  const good = tokenOf(await tokens.mint({}, 'n', 's'));
  const [header = '', claims = '', signature = ''] = good.split('.');
  const read = (part: string): object => JSON.parse(Buffer.from(part, 'base64url').toString()) as object;
  const publicKey = createPublicKey(rsa);
  const other = (await setup(ec)).tokens;
  const elsewhere = tokenOf(await tokens.mint({ spec: { audiences: ['vault'] } }, 'n', 's'));
  /** Returns a token with an HMAC signature. The cases pass the public key as `secret`. */
  const keyed = (alg: string, secret: string | Buffer): string => {
    const body = `${encoded({ ...read(header), alg })}.${claims}`;
    return `${body}.${createHmac('sha256', secret).update(body).digest('base64url')}`;
  };
  const headed = (changes: object): string => `${encoded({ ...read(header), ...changes })}.${claims}.${signature}`;
  /** Returns a token with a modified header, signed by another key. */
  const forged = (changes: object): string => {
    const body = `${encoded({ ...read(header), ...changes })}.${claims}`;
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    return `${body}.${sign('sha256', Buffer.from(body), privateKey).toString('base64url')}`;
  };
  const cases: [string, string][] = [
    ['a string that is not a JWT', 'secret'],
    ['claims changed', `${header}.${claims.slice(0, -4)}AAAA.${signature}`],
    ['another account', `${header}.${encoded({ ...read(claims), sub: 'system:serviceaccount:n:other' })}.${signature}`],
    ['no signature', `${encoded({ alg: 'none' })}.${claims}.`],
    ['algorithm none', `${encoded({ alg: 'none' })}.${claims}.AA`],
    ['algorithm none, with the signature', headed({ alg: 'none' })],
    ['no algorithm', headed({ alg: undefined })],
    ['HS256 with the public key as PEM', keyed('HS256', publicKey.export({ type: 'spki', format: 'pem' }))],
    ['HS256 with the public key as DER', keyed('HS256', publicKey.export({ type: 'spki', format: 'der' }))],
    ['RS256 in the header, but an HMAC signature', keyed('RS256', publicKey.export({ type: 'spki', format: 'pem' }))],
    ['the id of another key', headed({ kid: 'x' })],
    ['a key id that is a path', forged({ kid: '../../dev/null' })],
    ['the key id __proto__', forged({ kid: '__proto__' })],
    ['a key id that is not a string', forged({ kid: [read(header)] })],
    [
      'a key embedded in the header',
      forged({ kid: undefined, jwk: publicKey.export({ format: 'jwk' }), jku: 'https://x' }),
    ],
    ['a second signature appended', `${good}.${signature}`],
    ['signed with another key', tokenOf(await other.mint({}, 'n', 's'))],
    ['for another audience', elsewhere],
  ];
  for (const [name, token] of cases) t.equal(await tokens.authenticateToken(token), undefined, name);
  t.ok(await tokens.authenticateToken(elsewhere, ['vault']), 'valid when that audience is requested');
  t.ok(await tokens.authenticateToken(good));
  store.objects.set('/serviceaccounts', [{ metadata: { name: 's', namespace: 'n', uid: 'u2' } }]);
  t.equal(await tokens.authenticateToken(good), undefined, 'the account was recreated');
  store.objects.set('/serviceaccounts', []);
  t.equal(await tokens.authenticateToken(good), undefined, 'the account is gone');
});

void t.test(
  'a bound token becomes invalid when its object is deleted, even if a new object has the same name',
  async (t) => {
    const { tokens, store } = await setup(ec);
    await store.ensure('', 'secrets', { metadata: { name: 'x', namespace: 'n', uid: 'x1' } });
    const cases: [kind: string, name: string, key: string][] = [
      ['Pod', 'p', '/pods'],
      ['Secret', 'x', '/secrets'],
      ['Node', 'node-1', '/nodes'],
    ];
    for (const [kind, name, key] of cases) {
      const token = tokenOf(
        await tokens.mint({ spec: { boundObjectRef: { kind, apiVersion: 'v1', name } } }, 'n', 's'),
      );
      const user = await tokens.authenticateToken(token);
      t.equal(user?.name, 'system:serviceaccount:n:s', kind);
      if (kind === 'Pod') {
        t.hasStrict(user?.extra, {
          'authentication.kubernetes.io/pod-name': ['p'],
          'authentication.kubernetes.io/node-name': ['node-1'],
          'authentication.kubernetes.io/node-uid': ['n1'],
        });
      }
      const [object] = store.objects.get(key) ?? [];
      store.objects.set(key, []);
      t.equal(await tokens.authenticateToken(token), undefined, `${kind} is gone`);
      store.objects.set(key, [{ ...object, metadata: { ...object?.metadata, uid: 'another' } }]);
      t.equal(await tokens.authenticateToken(token), undefined, `${kind} was recreated`);
    }
  },
);

void t.test('mint treats null fields, which kubectl sends, as absent', async (t) => {
  const { tokens } = await setup(ec);
  const request = await tokens.mint(
    { spec: { audiences: null, expirationSeconds: null, boundObjectRef: null } },
    'n',
    's',
  );
  t.hasStrict(request, { spec: { expirationSeconds: 3600 }, status: { expirationTimestamp: '2026-01-01T01:00:00Z' } });
});

void t.test('mint refuses invalid requests', async (t) => {
  const { tokens } = await setup(ec);
  const mint = (spec: object, name = 's'): Promise<KubeObject> => tokens.mint({ spec }, 'n', name);
  await t.rejects(mint({}, 'x'), { code: 404, message: 'serviceaccounts "x" not found' });
  await t.rejects(mint({ expirationSeconds: 60 }), {
    code: 422,
    message: /may not specify a duration less than 10 minutes/,
  });
  await t.rejects(mint({ boundObjectRef: { kind: 'Pod', name: 'p', uid: 'old' } }), { code: 409 });
  await t.rejects(mint({ boundObjectRef: { apiVersion: 'v1', kind: 'Service', name: 'p' } }), {
    code: 400,
    message: 'cannot bind token to object of type /v1, Kind=Service',
  });
  await t.rejects(tokens.mint({ spec: { boundObjectRef: { kind: 'Pod', name: 'p' } } }, 'n', 'other'), {
    code: 400,
    message: 'cannot bind token for serviceaccount "other" to pod running with different serviceaccount name.',
  });
  await t.rejects(mint({ boundObjectRef: { apiVersion: 'example.com/v1', kind: 'Pod', name: 'p' } }), { code: 400 });
  await t.rejects(mint({ boundObjectRef: { apiVersion: 'v1', kind: 'constructor', name: 'p' } }), { code: 400 });
  t.throws(
    () =>
      new ServiceAccountTokens({
        store: new FakeStore(),
        nowMs: () => 0,
        signingKey: generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
      }),
    /cannot sign service account tokens/,
  );
});

const minted = async (tokens: ServiceAccountTokens, spec: object = {}): Promise<string> =>
  tokenOf(await tokens.mint({ spec }, 'n', 's'));

void t.test('a pod’s token stays valid for a minute after its deletionTimestamp', async (t) => {
  const { tokens, store, clock } = await setup(ec);
  const token = await minted(tokens, { boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name: 'p' } });
  const deletionTimestamp = new Date(start).toISOString();
  store.objects.set('/pods', [{ metadata: { name: 'p', namespace: 'n', uid: 'p1', deletionTimestamp } }]);
  clock.now = start + 59_000;
  t.ok(await tokens.authenticateToken(token));
  clock.now = start + 61_000;
  t.equal(await tokens.authenticateToken(token), undefined);
});

void t.test('the option `extends` prolongs only tokens of 3607 s, which admission requests for pods', async (t) => {
  const { store, clock } = await setup(ec);
  const tokens = new ServiceAccountTokens({ store, nowMs: () => clock.now, signingKey: ec, extends: true });
  const boundObjectRef = { kind: 'Pod', apiVersion: 'v1', name: 'p' };
  const ofPod = await minted(tokens, { boundObjectRef, expirationSeconds: 3607 });
  const byHand = await minted(tokens, { boundObjectRef, expirationSeconds: 3600 });
  clock.now = start + 3_700_000;
  t.ok(await tokens.authenticateToken(ofPod));
  t.equal(await tokens.authenticateToken(byHand), undefined);
});

void t.test('the maximum lifetime shortens tokens, with a warning', async (t) => {
  const { store } = await setup(ec);
  const tokens = new ServiceAccountTokens({ store, nowMs: () => start, signingKey: ec, maxSeconds: 3600 });
  const warnings: string[] = [];
  const request = await tokens.mint({ spec: { expirationSeconds: 7200 } }, 'n', 's', (text) => warnings.push(text));
  t.match(request, { spec: { expirationSeconds: 3600 } });
  t.strictSame(warnings, ['requested expiration of 7200 seconds shortened to 3600 seconds']);
});

void t.test('a token is valid only while its issuer is in the list of issuers', async (t) => {
  const { store } = await setup(ec);
  const of = (...issuers: string[]): ServiceAccountTokens =>
    new ServiceAccountTokens({ store, nowMs: () => start, signingKey: ec, issuers, audiences: ['api'] });
  const token = await minted(of('https://old'));
  t.ok(await of('https://new', 'https://old').authenticateToken(token));
  t.equal(await of('https://new').authenticateToken(token), undefined);
});

void t.test('a legacy token is valid only while its Secret contains it', async (t) => {
  const { store, tokens } = await setup(ec);
  const claims = {
    iss: 'kubernetes/serviceaccount',
    sub: 'system:serviceaccount:n:s',
    'kubernetes.io/serviceaccount/namespace': 'n',
    'kubernetes.io/serviceaccount/secret.name': 's-token',
    'kubernetes.io/serviceaccount/service-account.name': 's',
    'kubernetes.io/serviceaccount/service-account.uid': 'u1',
  };
  const token = await signToken(createPrivateKey(ec), claims);
  const secretWith = (held: string, labels = {}): KubeObject => ({
    metadata: { name: 's-token', namespace: 'n', uid: 'x1', labels },
    data: { token: Buffer.from(held).toString('base64') },
  });
  t.equal(await tokens.authenticateToken(token), undefined, 'no such Secret');
  store.objects.set('/secrets', [secretWith(token)]);
  t.hasStrict(await tokens.authenticateToken(token), { name: 'system:serviceaccount:n:s', uid: 'u1' });
  const labels = async () => (await store.get('', 'secrets', 'n', 's-token'))?.metadata?.labels;
  t.match(await labels(), { 'kubernetes.io/legacy-token-last-used': /^\d{4}-\d\d-\d\d$/ });
  store.objects.set('/secrets', [secretWith('another')]);
  t.equal(await tokens.authenticateToken(token), undefined, 'the Secret contains another token');
  store.objects.set('/secrets', [secretWith(token, { 'kubernetes.io/legacy-token-invalid-since': '2026-01-01' })]);
  t.equal(await tokens.authenticateToken(token), undefined, 'the Secret is labelled invalid');
  t.ok((await labels())?.['kubernetes.io/legacy-token-last-used'], 'the refused attempt is recorded');
});

void t.test(
  'tokens stay valid after the issuer and key change, even if the old key file starts with EC PARAMETERS',
  async (t) => {
    const common = { store: (await setup(ec)).store, nowMs: () => start };
    const before = new ServiceAccountTokens({ ...common, signingKey: ec, issuers: ['old'] });
    const verifyKeys = [`-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n${ec}`];
    const after = new ServiceAccountTokens({ ...common, signingKey: rsa, verifyKeys, issuers: ['new', 'old'] });
    t.hasStrict(await after.authenticateToken(tokenOf(await before.mint({}, 'n', 's'))), { uid: 'u1' });
  },
);

void t.test('the URL of the keys has no double slash if the issuer ends with a slash', async (t) => {
  const issuers = ['https://a.test/'];
  const [discovery] = new ServiceAccountTokens({ store: new FakeStore(), nowMs: () => start, issuers }).routes();
  const ctx = fakeContext();
  await discovery?.handle(ctx);
  t.hasStrict(JSON.parse(ctx.reply.body), { issuer: 'https://a.test/', jwks_uri: 'https://a.test/openid/v1/jwks' });
});

void t.test('a pod’s token names no node uid if the node does not exist', async (t) => {
  const { tokens, store } = await setup(ec);
  store.objects.set('/nodes', []);
  const token = await minted(tokens, { boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name: 'p' } });
  t.match(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString(), /"node":\{"name":"node-1"\}/);
});
