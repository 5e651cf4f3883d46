import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { CertificateFolder } from '../../testing/certificate-folder.ts';
import { readSettings } from './read-settings.ts';
import { tlsFrom } from './tls-settings.ts';
import { ciphersOf } from './cipher-suites.ts';

const dataDir = t.testdir();

async function warningsOf(prefix: '' | 'peer-', args: readonly string[], scheme = 'http'): Promise<string[]> {
  const warnings: string[] = [];
  const note = (_: unknown, text: string) => void warnings.push(text);
  const log = { ...silentLog, warn: note, error: note };
  await tlsFrom(readSettings(args, {}).values, { prefix, urls: [`${scheme}://127.0.0.1:1`], dataDir }, log);
  return warnings;
}

void t.test('the log warns about a plain URL that ignores the TLS flags of its port', async (t) => {
  const warning = 'http://127.0.0.1:1 has no TLS and checks no certificates: it ignores';
  t.strictSame(await warningsOf('', ['--client-cert-auth', '--trusted-ca-file=ca.crt']), [
    `${warning} --trusted-ca-file, --client-cert-auth`,
  ]);
  t.strictSame(await warningsOf('peer-', ['--peer-auto-tls']), [`${warning} --peer-auto-tls`]);
  t.strictSame(await warningsOf('peer-', ['--client-cert-auth']), []);
});

void t.test('the log names an expired certificate, and flags that need a CA file', async (t) => {
  const folder = await CertificateFolder.create(t.testdir(), 'ca');
  await folder.issue('good', { commonName: 'm', usages: ['server'] });
  await folder.issue('old', { commonName: 'm', usages: ['server'] }, -1);
  const said = async (name: string, ...flags: string[]) => {
    const pair = [`--cert-file=${folder.path(`${name}.crt`)}`, `--key-file=${folder.path(`${name}.key`)}`];
    return (await warningsOf('', [...pair, ...flags], 'https')).join('\n');
  };
  t.equal(await said('good'), '');
  t.match(await said('old'), /old\.crt has expired/);
  t.match(await said('good', '--client-cert-auth'), /^without --trusted-ca-file, --client-cert-auth accepts only/);
  t.match(await said('good', '--client-cert-allowed-hostname=a'), /callers need no certificate/);
  t.equal(await said('good', '--client-cert-allowed-hostname=a', `--trusted-ca-file=${folder.path('ca.crt')}`), '');
});

void t.test('a list of cipher suites may name those of TLS 1.3, which are always enabled', (t) => {
  const older = 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256';
  t.equal(ciphersOf(['TLS_AES_256_GCM_SHA384', older]), ciphersOf([older]));
  t.end();
});

void t.test('the log warns that --auto-tls ignores a trusted CA', async (t) => {
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (_: unknown, text: string) => void warnings.push(text) };
  const { values } = readSettings(['--auto-tls', '--trusted-ca-file=ca.crt'], {});
  await tlsFrom(values, { prefix: '', urls: ['https://127.0.0.1:1'], dataDir: t.testdir() }, log);
  t.strictSame(warnings, ['--trusted-ca-file has no effect with --auto-tls']);
});
