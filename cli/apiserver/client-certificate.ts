import { createSecureContext } from 'node:tls';
import type { ClientPem } from '../../base/crypto/client-pem.ts';
import { checkPair, type KeyPair } from '../../base/crypto/key-pair.ts';
import { lastValidContent } from '../../base/files/last-valid-content.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/user-error.ts';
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
  const paths = values.pair(flags.cert, flags.key);
  if (paths === undefined) return undefined;
  const read = (isReload: boolean): ClientPem => {
    const cert = readPemOf('certificate', flags.cert, paths.cert);
    const key = readPemOf('private key', flags.key, paths.key);
    withErrorPrefix(`--${flags.cert} and --${flags.key}`, () => checkPair(cert, key));
    if (isReload) createSecureContext({ ca, cert, key }); // only TLS checks the whole chain
    return { ca, cert, key };
  };
  const current = lastValidContent([paths.cert, paths.key], read, (error) =>
    log.error({ error: messageOf(error) }, 'the changed client certificate is invalid; keeping the previous one'),
  );
  return { ...current(), current };
}
