import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { readSettings } from './read-settings.ts';
import { tlsFrom } from './tls-settings.ts';

async function warningsOf(prefix: '' | 'peer-', args: readonly string[]): Promise<string[]> {
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (_: unknown, text: string) => void warnings.push(text) };
  await tlsFrom(readSettings(args, {}).values, { prefix, urls: ['http://127.0.0.1:1'], dataDir: 'unused' }, log);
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
