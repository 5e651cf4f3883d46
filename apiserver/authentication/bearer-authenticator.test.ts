import { UnsecuredJWT } from 'jose';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { BearerAuthenticator, type TokenAuthenticator } from './bearer-authenticator.ts';
import { TokenFile } from './token-file.ts';

async function loggedFor(token: string, ...kinds: TokenAuthenticator[]): Promise<unknown[]> {
  const logged: unknown[] = [];
  const log = { ...silentLog, info: (fields: unknown) => void logged.push(fields) };
  await new BearerAuthenticator([...kinds, new TokenFile('known,ada,1')], log).review(token, []);
  return logged;
}

void t.test('each refused token is logged once, with the reason and without the token', async (t) => {
  t.strictSame(await loggedFor('known'), []);
  t.strictSame(await loggedFor('other'), [{ error: 'no authenticator accepts the token' }]);
  const failing = { authenticateToken: () => Promise.reject(new Error('expired')) };
  t.strictSame(await loggedFor('other', failing), [{ error: 'expired' }]);
  t.strictSame(await loggedFor(new UnsecuredJWT({ iss: 'https://127.0.0.1:9443', sub: 'ada' }).encode()), [
    {
      error:
        'no authenticator accepts the token, which claims {"iss":"https://127.0.0.1:9443"}. Either iss or aud differs from the configured values, or the token is no longer valid',
    },
  ]);
});
