/** Responses to TokenReviews, compared with those of kube-apiserver 1.37. */
import { generateKeyPairSync } from 'node:crypto';
import t from 'tap';
import type { TokenReviewStatus } from '../../api/types/authentication-v1.ts';
import { startTestServer } from '../testing/test-server.ts';

void t.test('a token review returns only the token’s own audiences', async (t) => {
  const signingKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
    type: 'pkcs8',
    format: 'pem',
  }) as string;
  const tokenFile = { name: 'tokens', text: 'static,ada,1\n' };
  const server = await startTestServer({ serviceAccounts: { signingKey, issuers: ['api'] }, tokenFile });
  t.teardown(() => server.stop());
  const { admin } = server;
  const accounts = '/api/v1/namespaces/default/serviceaccounts';
  await admin.request('POST', accounts, { body: { metadata: { name: 'sa' } } });
  const tokenFor = async (...audiences: string[]): Promise<string> => {
    const { json } = await admin.request('POST', `${accounts}/sa/token`, { body: { spec: { audiences } } });
    return (json['status'] as { token: string }).token;
  };
  const own = await tokenFor();
  const others = await tokenFor('vault', 'x');
  const cases: [name: string, token: string, asked: string[], told: string[] | undefined][] = [
    ['no audience requested', own, [], ['api']],
    ['for this server only', own, ['vault'], undefined],
    ['for others only', others, [], undefined],
    ['for one of two', others, ['vault', 'y'], ['vault']],
    ['for both', others, ['x', 'vault'], ['x', 'vault']],
    ['for neither', others, ['y'], undefined],
    ['a static token', 'static', [], ['api']],
    ['a static token, and another service', 'static', ['vault'], undefined],
    ['a static token, among others', 'static', ['vault', 'api'], ['api']],
  ];
  for (const [name, token, audiences, told] of cases) {
    const body = { spec: { token, audiences } };
    const { json } = await admin.request('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { body });
    const { authenticated, audiences: good, user } = json['status'] as TokenReviewStatus;
    t.strictSame([authenticated === true, good], [told !== undefined, told], name);
    t.equal(user?.groups?.includes('system:authenticated') ?? false, told !== undefined, name);
  }
});
