import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { exportJWK, SignJWT } from 'jose';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { systemClock } from '../../base/clock.ts';
import { Egress } from '../egress/egress.ts';
import { fakeContext, FakeStore, requestInfo } from '../testing/fake-context.ts';
import { TestCa } from '../../testing/certificates.ts';
import { readAuthenticationConfiguration } from '../authentication/authentication-configuration.ts';
import { authenticated } from '../authentication/authentication-stage.ts';
import { readAuthorizationConfiguration } from './authorization-configuration.ts';
import { authorizationStage } from './authorization-stage.ts';
import { ConfiguredAuthorizer, type AuthorizerSetting } from './authorizers.ts';
import { BearerAuthenticator } from '../authentication/bearer-authenticator.ts';
import { BootstrapTokenAuthenticator } from '../authentication/bootstrap-token-authenticator.ts';
import type { JwtSettings } from '../authentication/jwt-authenticator.ts';
import { IssuerKeys } from '../authentication/issuer-keys.ts';
import { JwtIssuers } from '../authentication/jwt-issuers.ts';
import { StoredPolicySource } from './policy-reader.ts';
import { RbacAuthorizer } from './rbac-authorizer.ts';
import { WebhookClient } from '../egress/webhook-client.ts';
import { withBackoff } from '../egress/webhook-retries.ts';
import { WebhookTokenAuthenticator } from '../authentication/webhook-token-authenticator.ts';

const nowMs = (): number => systemClock.nowMs();

interface Outside {
  readonly url: string;
  readonly ca: string;
  readonly asked: { readonly path: string; readonly body: Record<string, unknown> }[];
  /** the response for each path */
  readonly answers: Map<string, (body: Record<string, unknown>) => unknown>;
  close(): Promise<void>;
}

/** Starts a fake OpenID issuer or webhook. It responds with 500 if the path's handler returns undefined. */
async function startOutside(): Promise<Outside> {
  const ca = await TestCa.make('CN=outside');
  const asked: Outside['asked'] = [];
  const answers: Outside['answers'] = new Map();
  const server = createServer(await ca.issue('CN=localhost'), (request, response) => {
    let text = '';
    request.on('data', (chunk: Buffer) => (text += chunk.toString()));
    request.on('end', () => {
      const path = request.url ?? '';
      const body = text === '' ? {} : (JSON.parse(text) as Record<string, unknown>);
      asked.push({ path, body });
      const answer = answers.get(path.split('?')[0] ?? '')?.(body);
      response.writeHead(answer === undefined ? 500 : 200, { 'content-type': 'application/json' });
      response.end(JSON.stringify(answer ?? {}));
    });
  });
  server.listen(0, 'localhost');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const close = async (): Promise<void> => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  };
  return { url: `https://localhost:${port}`, ca: ca.cert, asked, answers, close };
}

const seconds = (): number => Math.floor(nowMs() / 1000);

void t.test('tokens of an OpenID issuer', async (t) => {
  const outside = await startOutside();
  t.teardown(() => outside.close());
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const jwk = { ...(await exportJWK(publicKey)), kid: 'k1', alg: 'RS256', use: 'sig' };
  outside.answers.set('/.well-known/openid-configuration', () => ({
    issuer: outside.url,
    jwks_uri: `${outside.url}/keys`,
  }));
  outside.answers.set('/keys', () => ({ keys: [jwk] }));
  const token = (claims: Record<string, unknown>, key: KeyObject = privateKey): Promise<string> =>
    new SignJWT({ iss: outside.url, aud: 'my-client', sub: 'jane', exp: seconds() + 600, ...claims })
      .setProtectedHeader({ alg: 'RS256', kid: 'k1' })
      .sign(key);
  const issuersWith = (
    more: object,
    mappings: object = { username: { claim: 'sub', prefix: 'oidc:' } },
  ): JwtIssuers => {
    const jwt = {
      issuer: { url: outside.url, certificateAuthority: outside.ca, audiences: ['other', 'my-client'] },
      claimMappings: mappings,
      ...more,
    };
    const document = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt: [jwt] };
    const { jwt: settings } = readAuthenticationConfiguration(document);
    const issuers = new JwtIssuers(() => settings, nowMs, new Egress());
    t.teardown(() => issuers.close());
    return issuers;
  };

  await t.test('claims are mapped to the user name and groups', async (t) => {
    const issuers = issuersWith(
      {},
      { username: { claim: 'sub', prefix: 'oidc:' }, groups: { claim: 'groups', prefix: 'g:' } },
    );
    t.strictSame(await issuers.authenticateToken(await token({ groups: ['a', 'b'], jti: 'x' })), {
      name: 'oidc:jane',
      groups: ['g:a', 'g:b'],
      extra: { 'authentication.kubernetes.io/credential-id': ['JTI=x'] },
    });
    t.hasStrict(
      await issuers.authenticateToken(await token({ groups: 'a' })),
      { groups: ['g:a'] },
      'one group as a string',
    );
    t.equal(await issuers.authenticateToken('abcdef.0123456789abcdef'), undefined, 'not a JWT');
    t.equal(await issuers.authenticateToken(await token({ iss: 'https://elsewhere' })), undefined, 'another issuer');
  });

  await t.test('null counts as an empty string in the claims for the uid and the groups', async (t) => {
    const mappings = {
      username: { claim: 'sub', prefix: '' },
      groups: { claim: 'g', prefix: 'g:' },
      uid: { claim: 'u' },
    };
    const user = await issuersWith({}, mappings).authenticateToken(await token({ g: ['a', null], u: null }));
    t.strictSame(user, { name: 'jane', groups: ['g:a', 'g:'] });
  });

  await t.test('a rule may compute with a whole number as an int or as a double', async (t) => {
    for (const expression of ['claims.n[0] + 1 > 5', 'claims.n[0] / 2.0 > 2.0']) {
      const issuers = issuersWith({ claimValidationRules: [{ expression }] });
      t.ok(await issuers.authenticateToken(await token({ n: [5] })), expression);
      await t.rejects(issuers.authenticateToken(await token({ n: [4] })), /validation expression/, expression);
    }
  });

  await t.test('invalid tokens are refused', async (t) => {
    const issuers = issuersWith({ claimValidationRules: [{ claim: 'hd', requiredValue: 'example.com' }] });
    const good = { hd: 'example.com' };
    t.ok(await issuers.authenticateToken(await token(good)));
    const stranger = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
    const cases: [string, Promise<string>, RegExp][] = [
      ['expired', token({ ...good, exp: seconds() - 10 }), /exp/],
      ['no expiry', token({ ...good, exp: undefined }), /exp/],
      ['not yet valid', token({ ...good, nbf: seconds() + 600 }), /nbf/],
      ['another audience', token({ ...good, aud: 'theirs' }), /aud/],
      ['signed by somebody else', token(good, stranger), /signature/],
      ['another domain', token({ hd: 'example.org' }), /required claim hd value does not match/],
      ['no domain', token({}), /required claim hd not present in ID token/],
      ['no name', token({ ...good, sub: undefined }), /parse username claims "sub"/],
      ['a subject that is not a string', token({ ...good, sub: 7 }), /a string is expected/],
    ];
    for (const [what, bad, words] of cases) await t.rejects(issuers.authenticateToken(await bad), words, what);
    const bearer = new BearerAuthenticator([issuers], silentLog);
    t.equal(await bearer.review(await cases[0]![1], []), undefined, 'clients do not learn the reason');
  });

  await t.test('expressions map claims and validate the user', async (t) => {
    const issuers = issuersWith(
      {
        claimValidationRules: [{ expression: 'claims.level > 2', message: 'too low' }],
        userValidationRules: [{ expression: "!user.username.startsWith('system:')", message: 'reserved' }],
      },
      {
        username: { expression: "claims.first + '.' + claims.last" },
        groups: { expression: "claims.roles.split(',')" },
        uid: { claim: 'sub' },
        extra: [{ key: 'example.com/tenant', valueExpression: 'claims.tenant' }],
      },
    );
    const claims = { first: 'jane', last: 'doe', roles: 'a,b', tenant: 't', level: 3 };
    t.strictSame(await issuers.authenticateToken(await token(claims)), {
      name: 'jane.doe',
      groups: ['a', 'b'],
      uid: 'jane',
      extra: { 'example.com/tenant': ['t'] },
    });
    await t.rejects(issuers.authenticateToken(await token({ ...claims, level: 1 })), /too low/);
    await t.rejects(issuers.authenticateToken(await token({ ...claims, first: 'system:x' })), /reserved/);
  });

  await t.test('an unverified email address is not accepted as a user name', async (t) => {
    const issuers = issuersWith({}, { username: { claim: 'email', prefix: '' } });
    t.hasStrict(await issuers.authenticateToken(await token({ email: 'j@x' })), { name: 'j@x' });
    await t.rejects(
      issuers.authenticateToken(await token({ email: 'j@x', email_verified: false })),
      /email not verified/,
    );
  });

  await t.test('cached keys stay in use while the issuer is down, even if the configuration changes', async (t) => {
    const issuer = { url: outside.url, certificateAuthority: outside.ca, audiences: ['my-client'] };
    const settingsFor = (prefix: string): readonly JwtSettings[] => {
      const jwt = [{ issuer, claimMappings: { username: { claim: 'sub', prefix } } }];
      const document = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt };
      return readAuthenticationConfiguration(document).jwt ?? [];
    };
    let settings = settingsFor('a:');
    let passedMs = 0;
    const issuers = new JwtIssuers(
      () => settings,
      () => nowMs() + passedMs,
      new Egress(),
      () => passedMs,
    );
    t.teardown(() => issuers.close());
    const late = await token({ exp: seconds() + 100_000 });
    t.hasStrict(await issuers.authenticateToken(late), { name: 'a:jane' });
    const answers = new Map(outside.answers);
    outside.answers.clear();
    passedMs = 3_600_000;
    t.hasStrict(await issuers.authenticateToken(late), { name: 'a:jane' }, 'an hour later');
    settings = settingsFor('b:');
    t.hasStrict(await issuers.authenticateToken(late), { name: 'b:jane' }, 'with another prefix');
    for (const [path, answer] of answers) outside.answers.set(path, answer);
  });

  await t.test('a token may omit its key id, and its nbf may be up to a minute in the future', async (t) => {
    const other = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const keys = [
      { ...(await exportJWK(other.publicKey)), alg: 'RS256' },
      { ...jwk, kid: undefined },
    ];
    outside.answers.set('/keys', () => ({ keys }));
    const issuers = issuersWith({});
    const unnamed = (signer: KeyObject, more: object = {}): Promise<string> =>
      new SignJWT({ iss: outside.url, aud: 'my-client', sub: 'jane', exp: seconds() + 600, ...more })
        .setProtectedHeader({ alg: 'RS256' })
        .sign(signer);
    t.hasStrict(await issuers.authenticateToken(await unnamed(privateKey)), { name: 'oidc:jane' });
    t.hasStrict(await issuers.authenticateToken(await unnamed(other.privateKey, { nbf: seconds() + 50 })), {
      name: 'oidc:jane',
    });
    const stranger = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
    await t.rejects(issuers.authenticateToken(await unnamed(stranger)), /signature/);
    outside.answers.set('/keys', () => ({ keys: [jwk] }));
  });

  await t.test('a refusal says why the issuer’s current keys are unknown', async (t) => {
    let passedMs = 0;
    const keys = new IssuerKeys({ issuer: outside.url, ca: outside.ca }, () => passedMs, new Egress());
    const withoutCa = new IssuerKeys({ issuer: outside.url }, () => 0, new Egress());
    t.teardown(() => Promise.all([keys.close(), withoutCa.close()]));
    const rotated = await new SignJWT({}).setProtectedHeader({ alg: 'RS256', kid: 'next' }).sign(privateKey);
    await t.rejects(withoutCa.verify(rotated, {}), /cannot reach the issuer https:.*certificate/);
    await t.rejects(keys.verify(rotated, {}), /no applicable key.* at most every 30 s/);
    passedMs = 30_000;
    outside.answers.delete('/keys');
    await t.rejects(keys.verify(rotated, {}), /no applicable key.* cannot be reloaded: .*200/);
    outside.answers.set('/keys', () => ({ keys: [jwk] }));
  });

  await t.test('after discovery fails, tokens are refused without a new discovery request', async (t) => {
    outside.answers.delete('/.well-known/openid-configuration');
    outside.asked.length = 0;
    const issuers = issuersWith({});
    await t.rejects(issuers.authenticateToken(await token({})), /answered 500/);
    await t.rejects(issuers.authenticateToken(await token({})), /not initialized: .* answered 500/);
    t.equal(outside.asked.length, 1);
  });
});

const withClaimRules = (...claimValidationRules: object[]): object => ({
  issuer: { url: 'https://a', audiences: ['x'] },
  claimMappings: { username: { claim: 'sub', prefix: '' } },
  claimValidationRules,
});

const badConfigurations: readonly [string, object, RegExp][] = [
  [
    'an unknown audienceMatchPolicy',
    { ...withClaimRules(), issuer: { url: 'https://a', audiences: ['x', 'y'], audienceMatchPolicy: 'MatchAll' } },
    /audienceMatchPolicy: Invalid value: "MatchAll": .* must be MatchAny for multiple audiences/,
  ],
  ['a rule that checks nothing', withClaimRules({ requiredValue: 'a' }), /claim or expression is required/],
  ['a value without a claim', withClaimRules({ expression: 'true', requiredValue: 'a' }), /requiredValue: Invalid/],
  [
    'two values for one claim',
    withClaimRules({ claim: 'hd', requiredValue: 'a' }, { claim: 'hd', requiredValue: 'b' }),
    /claimValidationRules\[1\]\.claim: Duplicate value: "hd"/,
  ],
  [
    'plain HTTP',
    { issuer: { url: 'http://a', audiences: ['x'] } },
    /jwt\[0\]\.issuer\.url: Invalid value: "http:\/\/a": URL scheme must be https/,
  ],
  ['no audience', { issuer: { url: 'https://a' } }, /at least one jwt.issuer.audiences is required/],
  ['no user', { issuer: { url: 'https://a', audiences: ['x'] } }, /claimMappings\.username: Required value/],
  [
    'no prefix',
    { issuer: { url: 'https://a', audiences: ['x'] }, claimMappings: { username: { claim: 'sub' } } },
    /prefix is required when claim is set/,
  ],
  [
    'an invalid expression',
    { issuer: { url: 'https://a', audiences: ['x'] }, claimMappings: { username: { expression: 'claims.' } } },
    /username\.expression: Invalid value: .*compilation failed/,
  ],
  [
    'an extra key in the reserved domain k8s.io',
    {
      issuer: { url: 'https://a', audiences: ['x'] },
      claimMappings: { username: { claim: 'sub', prefix: '' }, extra: [{ key: 'x.k8s.io/a', valueExpression: "'a'" }] },
    },
    /reserved for Kubernetes use/,
  ],
];

void t.test('errors in an AuthenticationConfiguration are reported', (t) => {
  const head = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration' };
  for (const [what, jwt, words] of badConfigurations) {
    t.throws(() => readAuthenticationConfiguration({ ...head, jwt: [jwt] }), words, what);
  }
  t.throws(() => readAuthenticationConfiguration({ kind: 'Pod' }), /no kind "Pod" is registered/);
  t.strictSame(
    readAuthenticationConfiguration({ ...head, anonymous: { enabled: true, conditions: [{ path: '/livez' }] } }),
    {
      jwt: [],
      anonymous: { enabled: true, paths: ['/livez'] },
    },
  );
  t.end();
});

void t.test('a bootstrap token is accepted only with a matching, valid Secret', async (t) => {
  const store = new FakeStore();
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  const good = {
    'token-id': 'abcdef',
    'token-secret': '0123456789abcdef',
    'usage-bootstrap-authentication': 'true',
    'auth-extra-groups': 'system:bootstrappers:kubeadm:default-node-token',
    expiration: '2026-01-01T00:00:00Z',
  };
  const put = (data: Record<string, string>, type = 'bootstrap.kubernetes.io/token'): void => {
    const encoded = Object.fromEntries(Object.entries(data).map(([key, value]) => [key, base64(value)]));
    store.objects.set('/secrets', [
      { metadata: { name: 'bootstrap-token-abcdef', namespace: 'kube-system' }, type, data: encoded },
    ]);
  };
  const tokens = new BootstrapTokenAuthenticator(store, () => Date.parse('2025-12-31T23:59:59Z'));
  const token = 'abcdef.0123456789abcdef';
  t.equal(await tokens.authenticateToken(token), undefined, 'no Secret');
  put(good);
  t.strictSame(await tokens.authenticateToken(token), {
    name: 'system:bootstrap:abcdef',
    groups: ['system:bootstrappers', 'system:bootstrappers:kubeadm:default-node-token'],
  });
  t.equal(await tokens.authenticateToken('abcdef.0123456789abcdeg'), undefined, 'another secret');
  t.equal(await tokens.authenticateToken('ABCDEF.0123456789abcdef'), undefined, 'a malformed token');
  const bad: [string, Record<string, string>, string?][] = [
    ['expired', { ...good, expiration: '2025-12-31T00:00:00Z' }],
    ['an invalid expiration', { ...good, expiration: 'soon' }],
    ['an expiration that is not RFC 3339', { ...good, expiration: '2099-01-01' }],
    ['not enabled for authentication', { ...good, 'usage-bootstrap-authentication': 'false' }],
    ['another id', { ...good, 'token-id': 'bbbbbb' }],
    ['system:masters as an extra group', { ...good, 'auth-extra-groups': 'system:masters' }],
    ['another type', good, 'Opaque'],
  ];
  for (const [what, data, type] of bad) {
    put(data, type);
    t.equal(await tokens.authenticateToken(token), undefined, what);
  }
});

void t.test('WebhookTokenAuthenticator returns the webhook’s user, and caches responses', async (t) => {
  const outside = await startOutside();
  t.teardown(() => outside.close());
  const user = { username: 'jane', uid: '42', groups: ['a'], extra: { k: ['v'] } };
  outside.answers.set('/review', ({ spec }) => {
    const known = (spec as { token: string }).token === 'good';
    return { status: known ? { authenticated: true, user } : { authenticated: false, error: 'no' } };
  });
  const target = { url: `${outside.url}/review`, ca: outside.ca };
  const settings = { target, version: 'v1' as const, cacheTtlMs: 60_000 };
  const tokens = new WebhookTokenAuthenticator(settings, ['api'], nowMs, new Egress());
  t.teardown(() => tokens.close());
  t.strictSame(await tokens.authenticateToken('good'), { name: 'jane', uid: '42', groups: ['a'], extra: { k: ['v'] } });
  await tokens.authenticateToken('good');
  t.equal(await tokens.authenticateToken('bad'), undefined);
  await tokens.authenticateToken('bad');
  t.equal(outside.asked.length, 2, 'one call for each token');
  t.hasStrict(outside.asked[0]?.body, {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    spec: { token: 'good' },
  });
  t.ok(await tokens.authenticateToken('good', ['api']), 'no audiences in the response: valid for this server');
  t.equal(await tokens.authenticateToken('good', ['vault']), undefined);
  outside.answers.set('/review', () => ({ status: { authenticated: true, user: { username: 'joe', groups: null } } }));
  t.strictSame(await tokens.authenticateToken('other'), { name: 'joe', groups: [] }, 'null stands for no groups');
});

void t.test('a webhook token’s audiences are the requested ones that the webhook confirms', async (t) => {
  const outside = await startOutside();
  t.teardown(() => outside.close());
  const cases: Record<string, readonly [confirmed: string[] | undefined, asked: string[], told: string[] | undefined]> =
    {
      'some of them': [['vault', 'elsewhere'], ['api', 'vault'], ['vault']],
      'in the order of the request': [
        ['b', 'a'],
        ['a', 'b'],
        ['a', 'b'],
      ],
      'none of them': [['elsewhere'], ['api'], undefined],
      // a response without audiences counts as confirming only this server's audience
      'no audiences in the response, this server requested': [undefined, ['vault', 'api'], ['api']],
      'no audiences in the response, another audience requested': [undefined, ['vault'], undefined],
      // a request without audiences asks for this server's audience
      'none requested, this server confirmed': [['api'], [], ['api']],
      'none requested, another audience confirmed': [['vault'], [], undefined],
    };
  outside.answers.set('/review', ({ spec }) => {
    const [confirmed] = cases[(spec as { token: string }).token] ?? [];
    return {
      status: { authenticated: true, user: { username: 'jane' }, ...(confirmed && { audiences: confirmed }) },
    };
  });
  const target = { url: `${outside.url}/review`, ca: outside.ca };
  const webhook = new WebhookTokenAuthenticator(
    { target, version: 'v1', cacheTtlMs: 60_000 },
    ['api'],
    nowMs,
    new Egress(),
  );
  t.teardown(() => webhook.close());
  const bearer = new BearerAuthenticator([webhook], silentLog, ['api']);
  for (const [name, [, asked, told]] of Object.entries(cases)) {
    t.strictSame((await bearer.review(name, asked))?.audiences, told, name);
  }
  const headers = { authorization: 'Bearer none requested, another audience confirmed' };
  await t.rejects(
    bearer.authenticate(fakeContext({ headers })),
    { code: 401 },
    'an API request is refused unless the webhook confirms this server’s audience',
  );
  t.hasStrict(outside.asked.at(-1)?.body, { spec: { audiences: ['api'] } }, 'the webhook receives that audience');
});

void t.test('WebhookAuthorizer asks the webhook, and follows its failure policy', async (t) => {
  const outside = await startOutside();
  t.teardown(() => outside.close());
  const kubeconfigs: string[] = [];
  const configuration = (webhook: object, ...more: object[]): AuthorizerSetting[] =>
    readAuthorizationConfiguration(
      {
        apiVersion: 'apiserver.config.k8s.io/v1',
        kind: 'AuthorizationConfiguration',
        authorizers: [
          {
            type: 'Webhook',
            name: 'outside',
            webhook: {
              timeout: '3s',
              subjectAccessReviewVersion: 'v1',
              failurePolicy: 'NoOpinion',
              connectionInfo: { type: 'KubeConfigFile', kubeConfigFile: '/k' },
              ...webhook,
            },
          },
          ...more,
        ],
      },
      (path) => {
        kubeconfigs.push(path);
        return { url: `${outside.url}/access`, ca: outside.ca };
      },
    );
  const authorizerOf = (settings: AuthorizerSetting[], current = () => settings): ConfiguredAuthorizer => {
    const rbac = new RbacAuthorizer(new StoredPolicySource(new FakeStore()));
    return new ConfiguredAuthorizer({
      settings: current,
      rbac,
      nodePaths: { has: () => Promise.resolve(false) },
      nowMs,
      egress: new Egress(),
      log: silentLog,
    });
  };
  const jane = { name: 'jane', groups: ['a'], uid: '1' };
  const pods = requestInfo({ resource: 'pods', verb: 'list', namespace: 'x' });

  outside.answers.set('/access', () => ({ status: { allowed: true, reason: 'she may' } }));
  const allowing = authorizerOf(configuration({}));
  t.strictSame(await allowing.authorize(jane, pods), { allowed: true, reason: 'she may' });
  await allowing.authorize(jane, pods);
  t.equal(outside.asked.length, 1, 'decisions are cached');
  t.strictSame(outside.asked[0]?.body['spec'], {
    resourceAttributes: { namespace: 'x', verb: 'list', version: 'v1', resource: 'pods' },
    user: 'jane',
    groups: ['a'],
    uid: '1',
  });
  t.strictSame(kubeconfigs, ['/k']);

  outside.answers.set('/access', () => ({ status: { allowed: false, denied: true, reason: 'never' } }));
  const denying = authorizerOf(configuration({}, { type: 'AlwaysAllow', name: 'all' }));
  t.strictSame(
    await denying.authorize(jane, pods),
    { allowed: false, denied: true, reason: 'never' },
    'a denial stops the authorizer chain',
  );
  const reloading = authorizerOf([], () => configuration({}, { type: 'AlwaysAllow', name: 'all' }));
  const [beforeReload] = await Promise.all([reloading.authorize(jane, pods), reloading.authorize(jane, pods)]);
  t.equal(beforeReload.allowed, false, 'a reload of the configuration lets running calls finish');

  outside.answers.set('/access', () => ({ status: { allowed: false } }));
  const undecided = authorizerOf(configuration({}, { type: 'AlwaysAllow', name: 'all' }));
  t.equal((await undecided.authorize(jane, pods)).allowed, true, 'the next authorizer decides');

  const conditions = (...expressions: string[]): object => ({
    matchConditionSubjectAccessReviewVersion: 'v1',
    matchConditions: expressions.map((expression) => ({ expression })),
  });
  outside.asked.length = 0;
  const picky = authorizerOf(configuration(conditions("request.resourceAttributes.namespace == 'kube-system'")));
  t.equal((await picky.authorize(jane, pods)).denied, undefined);
  t.equal(outside.asked.length, 0, 'the webhook is called only if the conditions hold');
  const broken = authorizerOf(configuration({ ...conditions('request.extra.nope[0] == "x"'), failurePolicy: 'Deny' }));
  t.equal((await broken.authorize(jane, pods)).denied, true, 'an error in a condition triggers failurePolicy');

  const onEmpty = conditions(
    "request.resourceAttributes.namespace == '' && request.resourceAttributes.group == ''",
    "request.uid == '' && !('a' in request.groups) && !('k' in request.extra)",
  );
  outside.answers.set('/access', () => ({ status: { allowed: true } }));
  t.strictSame(
    await authorizerOf(configuration(onEmpty)).authorize({ name: 'x', groups: [] }, requestInfo({ resource: 'nodes' })),
    { allowed: true, reason: '' },
    'conditions can read empty fields',
  );

  const asJane = { ...fakeContext({ info: pods }), user: jane };
  for (const status of [{ allowed: 'false' }, { allowed: true, denied: 'true' }, { allowed: true, denied: true }]) {
    outside.answers.set('/access', () => ({ status }));
    const stage = authorizationStage(authorizerOf(configuration({})));
    await t.rejects(
      stage(asJane, () => Promise.resolve()),
      { code: 500 },
      JSON.stringify(status),
    );
  }
  outside.answers.set('/access', () => ({ status: { allowed: 'false' } }));
  const withFallback = authorizerOf(configuration({}, { type: 'AlwaysAllow', name: 'all' }));
  t.equal((await withFallback.authorize(jane, pods)).allowed, true, 'after a failure, the next authorizer decides');

  t.throws(() => configuration({ timeout: '60s' }), /must be > 0s and <= 30s/);
  t.throws(() => configuration({ failurePolicy: 'Allow' }), /failurePolicy: Unsupported value: "Allow"/);
  t.throws(() => configuration({}, { type: 'RBAC', name: 'outside' }), /authorizers\[1\]\.name: Duplicate value/);
  t.throws(() => configuration({}, { type: 'ABAC', name: 'x' }), /authorizers\[1\]\.type: Unsupported value: "ABAC"/);
});

void t.test('a webhook call is retried only after a temporary failure', async (t) => {
  const outside = await startOutside();
  let failures = 1;
  outside.answers.set('/review', () => (failures-- > 0 ? undefined : { status: { authenticated: false } }));
  const target = { url: `${outside.url}/review`, ca: outside.ca };
  const client = new WebhookClient(new Egress());
  t.teardown(() => client.close());
  let asked = 0;
  const ask = (): Promise<unknown> => {
    asked++;
    return client.ask(target, {}, 20_000);
  };
  await withBackoff(ask, 1);
  t.equal(asked, 2, 'an internal error is retried');
  await outside.close();
  asked = 0;
  await t.rejects(withBackoff(ask, 1));
  t.equal(asked, 1, 'a refused connection is not retried');
});

void t.test('a token of system:anonymous does not get the group system:authenticated', (t) => {
  t.strictSame(authenticated({ name: 'system:anonymous', groups: [] }).groups, []);
  t.strictSame(authenticated({ name: 'jane', groups: [] }).groups, ['system:authenticated']);
  t.end();
});
