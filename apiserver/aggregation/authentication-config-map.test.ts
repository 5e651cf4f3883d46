import t from 'tap';
import { FakeStore } from '../testing/fake-context.ts';
import { authenticationConfigMapHook } from './authentication-config-map.ts';

const place = ['', 'configmaps', 'kube-system', 'extension-apiserver-authentication'] as const;
const pem = (...ids: string[]): string =>
  ids.map((id) => `-----BEGIN CERTIFICATE-----\n${id}\n-----END CERTIFICATE-----\n`).join('');
const dataIn = (store: FakeStore) => store.getCached(...place)?.['data'] as Record<string, string>;
const edit = (store: FakeStore, fields: object) =>
  store.update('', 'configmaps', { ...store.getCached(...place), ...fields });

/** Runs the hook as a starting server does. `recheck` is the periodic check; it returns whether the hook ran again. */
async function start(store: FakeStore, id: string) {
  const files = { clientCa: pem(id), requestHeaderCa: pem('proxy') };
  const hook = authenticationConfigMapHook({
    clientCa: files.clientCa,
    tls: { latest: () => files },
    requestHeader: {
      clientCa: files.requestHeaderCa,
      allowedNames: [id],
      usernameHeaders: ['X-Remote-User'],
      uidHeaders: [],
      groupHeaders: [],
      extraHeaderPrefixes: [],
    },
  });
  const run = () => hook.run(store, new AbortController().signal);
  await run();
  const recheck = async (): Promise<boolean> => {
    const isUndone = hook.isUndone!(store);
    if (isUndone) await run();
    return isUndone;
  };
  return { files, recheck };
}

void t.test('reloaded CAs replace the published ones', async (t) => {
  const store = new FakeStore();
  const { files, recheck } = await start(store, 'old');
  Object.assign(files, { clientCa: pem('new'), requestHeaderCa: pem('newProxy') });
  await recheck();
  t.hasStrict(dataIn(store), { 'client-ca-file': pem('new'), 'requestheader-client-ca-file': pem('newProxy') });
  files.clientCa = pem('new', 'newest');
  await recheck();
  files.clientCa = pem('newest');
  await recheck();
  t.equal(dataIn(store)['client-ca-file'], pem('newest'), 'a CA that has left the file is no longer published');
});

void t.test('a running server restores what an edit has removed or broken', async (t) => {
  const store = new FakeStore();
  const { recheck } = await start(store, 'a');
  const data = dataIn(store);
  await edit(store, { data: { note: 'kept', 'client-ca-file': 'oops', 'requestheader-allowed-names': '{' } });
  await recheck();
  t.strictSame(dataIn(store), { ...data, note: 'kept' });
});

void t.test('servers with different settings agree on the union of them', async (t) => {
  const store = new FakeStore();
  const a = await start(store, 'a');
  const b = await start(store, 'b');
  t.equal(dataIn(store)['client-ca-file'], pem('b'), 'a starting server drops the CAs of earlier runs');
  await a.recheck();
  t.hasStrict(dataIn(store), { 'client-ca-file': pem('b', 'a'), 'requestheader-allowed-names': '["b","a"]' });
  t.strictSame([await a.recheck(), await b.recheck()], [false, false]);
});

void t.test('an immutable ConfigMap is left alone, because a refused update would block the start', async (t) => {
  const store = new FakeStore();
  await start(store, 'a');
  await edit(store, { immutable: true });
  await start(store, 'b');
  t.equal(dataIn(store)['client-ca-file'], pem('a'));
});
