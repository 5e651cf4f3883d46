import { X509Certificate } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { silentLog, type Log } from '../../base/log.ts';
import { selfSigned } from '../etcd/self-signed.ts';
import { readApiserverFlags } from './read-flags.ts';
import { serverSettings } from './server-settings.ts';
import { servingTlsFrom } from './serving-settings.ts';

void t.test('--cert-dir contains the served certificate', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-cert-dir-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const served = async (dir: string): Promise<string> => {
    const { values } = readApiserverFlags(['--etcd-servers=http://127.0.0.1:2379', `--cert-dir=${join(folder, dir)}`]);
    return (await servingTlsFrom(values)).cert;
  };

  const made = await served('new');
  const file = join(folder, 'new', 'apiserver.crt');
  t.equal(readFileSync(file, 'utf8'), made, 'a generated certificate is saved as apiserver.crt');
  t.match(new X509Certificate(made).subjectAltName, /DNS:kubernetes\.default\.svc/);
  t.equal(await served('new'), made, 'the next start serves the same certificate');

  const given = await selfSigned(join(folder, 'given'), ['example.com'], 1, { cert: 'a.crt', key: 'a.key' });
  writeFileSync(file, readFileSync(given.cert));
  writeFileSync(join(folder, 'new', 'apiserver.key'), readFileSync(given.key));
  t.match(
    new X509Certificate(await served('new')).subjectAltName,
    'DNS:example.com',
    'the user’s certificate is served',
  );

  unlinkSync(join(folder, 'new', 'apiserver.key'));
  await t.rejects(served('new'), /has only apiserver\.crt: certificate and key must be supplied as a pair/);

  const earlier = await selfSigned(join(folder, 'old', 'apiserver'), ['example.org'], 1);
  t.equal(await served('old'), readFileSync(earlier.cert, 'utf8'), 'the older file layout still works');
  t.notOk(existsSync(join(folder, 'old', 'apiserver.crt')));
});

void t.test('a client CA bundle that contains the front proxy CA causes a warning', async (t) => {
  const folder = t.testdir();
  const proxy = await selfSigned(join(folder, 'proxy'), ['example.com'], 1);
  const client = await selfSigned(join(folder, 'client'), ['example.org'], 1);
  const bundle = join(folder, 'bundle.crt');
  writeFileSync(bundle, [client, proxy].map(({ cert }) => readFileSync(cert, 'utf8')).join('\n'));
  const warns = (...flags: string[]): boolean => {
    const warnings: unknown[] = [];
    const log: Log = { ...silentLog, warn: (_, text) => void warnings.push(text) };
    const common = ['--etcd-servers=http://127.0.0.1:2379', `--requestheader-client-ca-file=${proxy.cert}`];
    serverSettings(readApiserverFlags([...common, ...flags]), log);
    return warnings.join().includes('share a CA');
  };
  t.equal(warns(`--client-ca-file=${bundle}`), true);
  t.equal(warns(`--client-ca-file=${bundle}`, '--requestheader-allowed-names=proxy'), false);
  t.equal(warns(`--client-ca-file=${client.cert}`), false);
});

void t.test('the names in --tls-sni-cert-key may contain IPv6 addresses', async (t) => {
  const folder = t.testdir();
  const { cert, key } = await selfSigned(folder, ['example.com'], 1);
  const { values } = readApiserverFlags([
    '--etcd-servers=http://127.0.0.1:2379',
    `--cert-dir=${folder}`,
    `--tls-sni-cert-key=${cert},${key}:fd00::1,example.org`,
  ]);
  t.strictSame((await servingTlsFrom(values)).sni?.[0]?.names, ['fd00::1', 'example.org']);
});
