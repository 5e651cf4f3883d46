/** Uses real TLS. An invalid client certificate must get 401, and must not fall back to anonymous access. */
import t from 'tap';
import { TestCa, type KeyPair } from '../../testing/certificates.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { RestClient } from '../../client/rest-client.ts';

const serverAuth = '1.3.6.1.5.5.7.3.1';

void t.test('a valid client certificate identifies its user, and an invalid one is refused', async (t) => {
  const ca = await TestCa.make();
  const foreign = await TestCa.make();
  const server = await startTestServer({ ca });
  t.teardown(() => server.stop());
  /** each certificate with the expected user name, which is undefined if the certificate must be refused */
  const cases: Record<string, readonly [pair: KeyPair, user: string | undefined]> = {
    good: [await ca.issue('O=g,CN=jane'), 'jane'],
    // the user name must come from the last CN, because the CSR approver checks only that one
    'a node certificate whose first CN is a more privileged user': [
      await ca.issue('O=system:nodes,CN=system:kube-controller-manager,CN=system:node:n'),
      'system:node:n',
    ],
    'a name with an embedded NUL and CRLF': [
      await ca.issue([{ CN: ['admin\0\r\nX-Remote-Group: system:masters'] }]),
      'admin\0\r\nX-Remote-Group: system:masters',
    ],
    expired: [await ca.issue('CN=jane', { days: [-2, -1] }), undefined],
    'not yet valid': [await ca.issue('CN=jane', { days: [1, 2] }), undefined],
    'from another CA with the same name': [await foreign.issue('O=system:masters,CN=admin'), undefined],
    'self-signed': [await foreign.own(), undefined],
    'for servers only': [await ca.issue('CN=jane', { usages: [serverAuth] }), undefined],
    'without a name': [await ca.issue('O=system:masters'), undefined],
  };
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
  for (const [name, [pair, username]] of Object.entries(cases)) {
    const client = new RestClient({ server: server.url, ca: ca.cert, ...pair });
    t.teardown(() => client.close());
    const answer = await client.request('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', { body: review });
    if (username === undefined) t.equal(answer.status, 401, name);
    else t.match(answer.json, { status: { userInfo: { username } } }, name);
    const health = await client.request('GET', '/readyz');
    t.equal(health.status, username === undefined ? 401 : 200, `${name}: /readyz treats the certificate the same way`);
  }
});
