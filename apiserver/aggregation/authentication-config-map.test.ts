import t from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { FakeStore } from '../testing/fake-context.ts';
import { authenticationConfigMapHook } from './authentication-config-map.ts';

void t.test('a server keeps the unexpired CAs and the names that other servers have published', async (t) => {
  const store = new FakeStore();
  const publish = async (clientCa: string, name: string): Promise<Record<string, string>> => {
    const headers = { usernameHeaders: ['X-User'], uidHeaders: [], groupHeaders: [], extraHeaderPrefixes: [] };
    const requestHeader = { clientCa, allowedNames: [name], ...headers };
    await authenticationConfigMapHook({ clientCa, requestHeader }).run(store, new AbortController().signal);
    return (await store.list('', 'configmaps'))[0]!['data'] as Record<string, string>;
  };
  const a = await TestCa.make('CN=a');
  const b = await TestCa.make('CN=b');
  const expired = await a.issue('CN=expired', { days: [-2, -1] });
  const damaged = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----';
  await publish(damaged, 'a');
  await publish(`${a.cert}\n${expired.cert}`, 'a');
  const data = await publish(b.cert, 'b');
  t.hasStrict(data, {
    'client-ca-file': `${a.cert}\n${b.cert}\n`,
    'requestheader-client-ca-file': `${a.cert}\n${b.cert}\n`,
    'requestheader-allowed-names': '["a","b"]',
    'requestheader-username-headers': '["X-User"]',
  });
  t.equal(await publish(a.cert, 'a'), data, 'a restart writes nothing');
});
