import t from 'tap';
import { startJsonServer } from '../testing/json-server.ts';
import { wrongTypeFaults } from '../testing/wrong-types.ts';
import { execCredential } from './exec-credential.ts';
import { refreshTokens } from './oidc-refresh.ts';

void t.test('in a credential plugin’s output, a wrong type fails the call and null counts as absent', async (t) => {
  const use = async (answer: unknown) => {
    const plugin = execCredential({ command: 'echo', args: [JSON.stringify(answer)], interactiveMode: 'Never' }, {});
    return [await plugin.token(), plugin.pem(undefined)];
  };
  const pair = { clientCertificateData: 'c', clientKeyData: 'k' };
  const status = { token: 't', ...pair, expirationTimestamp: '2100-01-01T00:00:00Z' };
  t.strictSame(await wrongTypeFaults({ status }, use), []);
});

void t.test('in an issuer’s answers, a wrong type fails the refresh and null counts as absent', async (t) => {
  let sent: Record<string, unknown> = {};
  const url = await startJsonServer(t, (path) => sent[path === '/token' ? 'tokens' : 'discovery']);
  const valid = { discovery: { token_endpoint: `${url}/token` }, tokens: { id_token: 'i', refresh_token: 'r' } };
  for (const [name, answer] of Object.entries(valid)) {
    const use = (changed: unknown) => {
      sent = { ...valid, [name]: changed };
      return refreshTokens({ 'idp-issuer-url': url, 'refresh-token': 'old' });
    };
    t.strictSame(await wrongTypeFaults(answer, use), []);
  }
});
