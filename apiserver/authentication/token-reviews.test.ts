/** The expected TokenReview responses are those of kube-apiserver 1.37. */
import t from 'tap';
import type { TokenReviewStatus } from '../../api/types/authentication-v1.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { newTokenKey } from '../../testing/certificates.ts';

void t.test('a token review returns only the token’s own audiences', async (t) => {
  const signingKey = newTokenKey();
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
    ['a token for this server, reviewed for another audience', own, ['vault'], undefined],
    ['a token for other audiences, reviewed for this server', others, [], undefined],
    ['the token has one of two requested audiences', others, ['vault', 'y'], ['vault']],
    ['the token has both requested audiences', others, ['x', 'vault'], ['x', 'vault']],
    ['the token lacks the requested audience', others, ['y'], undefined],
    ['a static token', 'static', [], ['api']],
    ['a static token, reviewed for another audience', 'static', ['vault'], undefined],
    ['a static token, reviewed for this server and another audience', 'static', ['vault', 'api'], ['api']],
  ];
  for (const [name, token, audiences, told] of cases) {
    const body = { spec: { token, audiences } };
    const { json } = await admin.request('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { body });
    const { authenticated, audiences: good, user } = json['status'] as TokenReviewStatus;
    t.strictSame([authenticated === true, good], [told !== undefined, told], name);
    t.equal(user?.groups?.includes('system:authenticated') ?? false, told !== undefined, name);
  }
});
