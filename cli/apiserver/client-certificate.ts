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
 * Reads the client certificate, key and CA that `flags` name. New connections use the files' latest valid content.
 * Returns undefined if none of the flags is set.
 */
export function clientCertificate(
  values: FlagValues,
  flags: Record<keyof KeyPair, string> & { readonly ca?: string },
  log: Log,
  fixedCa?: string,
): ClientPem | undefined {
  const paths = values.pair(flags.cert, flags.key);
  const caPath = flags.ca && values.optional(flags.ca);
  const files = [paths?.cert, paths?.key, caPath].filter((path) => path !== undefined);
  if (files.length === 0) return undefined;
  const read = (isReload: boolean): ClientPem => {
    const ca = flags.ca && caPath !== undefined ? readPemOf('certificate', flags.ca, caPath) : fixedCa;
    if (paths === undefined) return { ca };
    const cert = readPemOf('certificate', flags.cert, paths.cert);
    const key = readPemOf('private key', flags.key, paths.key);
    withErrorPrefix(`--${flags.cert} and --${flags.key}`, () => checkPair(cert, key));
    if (isReload) createSecureContext({ ca, cert, key }); // only TLS checks the whole chain
    return { ca, cert, key };
  };
  const current = lastValidContent(files, read, (error) =>
    log.error(
      { error: messageOf(error) },
      'the changed client certificate or CA is invalid; keeping the previous ones',
    ),
  );
  return { ...current(), current };
}
