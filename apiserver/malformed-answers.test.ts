import { generateKeyPairSync } from 'node:crypto';
import { exportJWK, SignJWT } from 'jose';
import t from 'tap';
import { silentLog } from '../base/log.ts';
import { TestCa } from '../testing/certificates.ts';
import { startJsonServer } from '../testing/json-server.ts';
import { wrongTypeFaults } from '../testing/wrong-types.ts';
import { documentUrlOf, resourcesOf } from './aggregation/remote-discovery.ts';
import type { RemoteService } from './aggregation/remote-services.ts';
import { IssuerKeys } from './authentication/issuer-keys.ts';
import { JwtAuthenticator } from './authentication/jwt-authenticator.ts';
import { WebhookTokenAuthenticator } from './authentication/webhook-token-authenticator.ts';
import { WebhookAuthorizer } from './authorization/webhook-authorizer.ts';
import { WebhookConverter } from './custom/webhook-converter.ts';
import { Egress } from './egress/egress.ts';
import { FakeStore, requestInfo } from './testing/fake-context.ts';

void t.test('in the answers of other servers, a wrong type fails the call and null counts as absent', async (t) => {
  const ca = await TestCa.make();
  let respond: (path: string, body: string) => unknown = () => ({});
  const url = await startJsonServer(t, (path, body) => respond(path, body), await ca.issue('CN=outside'));
  const target = { url, ca: ca.cert };
  const egress = new Egress();
  let calls = 0;
  /** advances with each call, so that no cache answers */
  const nowMs = (): number => 1000 * calls++;

  await t.test('token webhook', async (t) => {
    const webhook = new WebhookTokenAuthenticator({ target, version: 'v1', cacheTtlMs: 0 }, ['api'], nowMs, egress);
    const use = (answer: unknown) => {
      respond = () => answer;
      return webhook.reviewToken('token', ['api']);
    };
    const user = { username: 'jane', uid: '1', groups: ['a'], extra: { scopes: ['b'] } };
    const valid = { status: { authenticated: true, audiences: ['api'], user } };
    t.strictSame(await wrongTypeFaults(valid, use, { maps: ['extra'] }), []);
    const reviewed = await use({ status: { authenticated: true, user: { ...user, extra: { scopes: null } } } });
    t.strictSame(reviewed?.user.extra, { scopes: [] });
  });

  await t.test('authorization webhook', async (t) => {
    const times = { authorizedTtlMs: 0, unauthorizedTtlMs: 0, timeoutMs: 30_000 };
    const settings = { name: 'w', target, version: 'v1', failurePolicy: 'Deny', ...times } as const;
    const webhook = new WebhookAuthorizer(settings, nowMs, egress, silentLog);
    const use = async (answer: unknown) => {
      respond = () => answer;
      const decision = await webhook.authorize({ name: 'jane', groups: [] }, requestInfo({}));
      if (decision.denied) throw new Error(decision.error);
      return decision;
    };
    t.strictSame(await wrongTypeFaults({ status: { allowed: true, denied: false, reason: 'ok' } }, use), []);
  });

  await t.test('OpenID discovery, keys and claims', async (t) => {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = { ...(await exportJWK(publicKey)), kid: 'k', alg: 'ES256', use: 'sig', key_ops: ['verify'] };
    const valid = {
      discovery: { issuer: url, jwks_uri: `${url}/keys` } as unknown,
      keys: { keys: [key] } as unknown,
      claims: { aud: ['other', 'api'], sub: 'jane', exp: 600, groups: ['a'] } as object,
    };
    const use = async ({ discovery, keys, claims }: typeof valid) => {
      respond = (path) => (path === '/keys' ? keys : discovery);
      const location = { issuer: url, ca: ca.cert };
      const mappings = { username: { claim: 'sub' }, groups: { claim: 'groups' } };
      const settings = { ...location, ...mappings, audiences: ['api'], algorithms: ['ES256'] };
      const issuerKeys = new IssuerKeys(location, () => 0, egress);
      const token = new SignJWT({ iss: url, ...claims }).setProtectedHeader({ alg: 'ES256', kid: 'k' });
      try {
        return await new JwtAuthenticator(settings, issuerKeys, () => 0).authenticateToken(
          await token.sign(privateKey),
        );
      } finally {
        await issuerKeys.close();
      }
    };
    t.strictSame(await wrongTypeFaults(valid.discovery, (discovery) => use({ ...valid, discovery })), []);
    t.strictSame(await wrongTypeFaults(valid.keys, (keys) => use({ ...valid, keys })), []);
    for (const wrong of [{ aud: [7, 'api'] }, { sub: 7 }, { exp: '600' }, { groups: [7] }, { groups: {} }]) {
      await t.rejects(use({ ...valid, claims: { ...valid.claims, ...wrong } }), /must be|is expected/);
    }
  });

  await t.test('conversion webhook', async (t) => {
    const clientConfig = { url, caBundle: Buffer.from(ca.cert).toString('base64') };
    const webhook = { clientConfig, conversionReviewVersions: ['v1beta1'] };
    const converter = new WebhookConverter(webhook, new FakeStore(), egress);
    const metadata = { name: 'a', labels: { b: 'c' }, annotations: { d: 'e' } };
    const object = { apiVersion: 'example.com/v2', kind: 'Thing', metadata };
    const valid = { response: { uid: '1', result: { status: 'Success', message: '' }, convertedObjects: [object] } };
    const use = (answer: unknown) => {
      respond = () => answer;
      return converter.convert([{ ...object, apiVersion: 'example.com/v1' }], 'example.com/v2');
    };
    t.strictSame(await wrongTypeFaults(valid, use, { maps: ['labels', 'annotations'] }), []);
  });

  await t.test('discovery of an extension API server', async (t) => {
    const remote = { group: 'example.com', version: 'v1' } as RemoteService;
    const names = { singularName: 'thing', shortNames: ['th'], categories: ['all'] };
    const resources = [
      { name: 'things', kind: 'Thing', namespaced: true, verbs: ['get'], ...names },
      { name: 'things/scale', kind: 'Scale', group: 'autoscaling', version: 'v1', verbs: ['get'] },
    ];
    t.strictSame(await wrongTypeFaults({ resources }, (answer) => resourcesOf(remote, answer)), []);
    const paths = { [`apis/${remote.group}/${remote.version}`]: { serverRelativeURL: '/x?hash=AB' } };
    t.strictSame(await wrongTypeFaults({ paths }, (answer) => documentUrlOf(remote, answer)), []);
  });
});
