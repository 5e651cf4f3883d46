import { createSecureContext } from 'node:tls';
import type { ClientPem } from '../../base/crypto/client-pem.ts';
import { checkPair, type KeyPair } from '../../base/crypto/key-pair.ts';
import { lastValidContent } from '../../base/files/last-valid-content.ts';
import type { Log } from '../../base/log.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import type { FlagValues } from '../flags/flags.ts';
import { readPemOf } from '../flags/read-pem.ts';

/**
 * Reads the client certificate and key that two flags name. New connections use the files' latest valid content.
 * Returns undefined if neither flag is set.
 */
export function clientCertificate(
  values: FlagValues,
  flags: Record<keyof KeyPair, string>,
  log: Log,
  ca?: string,
): ClientPem | undefined {
  const certPath = values.optional(flags.cert);
  const keyPath = values.optional(flags.key);
  if (certPath === undefined && keyPath === undefined) return undefined;
  const both = `--${flags.cert} and --${flags.key}`;
  if (certPath === undefined || keyPath === undefined) throw new UserError(`${both} must be set together`);
  const read = (isReload: boolean): ClientPem => {
    const cert = readPemOf('certificate', flags.cert, certPath);
    const key = readPemOf('private key', flags.key, keyPath);
    withErrorPrefix(both, () => checkPair(cert, key));
    if (isReload) createSecureContext({ ca, cert, key }); // only TLS checks the whole chain
    return { ca, cert, key };
  };
  const current = lastValidContent([certPath, keyPath], read, (error) =>
    log.error({ error: messageOf(error) }, 'the changed client certificate is invalid; keeping the previous one'),
  );
  return { ...current(), current };
}
