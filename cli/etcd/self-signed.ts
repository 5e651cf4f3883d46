import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { writeWholeSync } from '../../base/files/write-whole.ts';

const daysPerYear = 365;

const fileNames = { cert: 'cert.pem', key: 'key.pem' };

/**
 * Returns the paths of a self-signed certificate and its key in `dir`, and creates both if necessary. The certificate
 * encrypts the connection, but does not prove the server's identity.
 */
export async function selfSigned(
  dir: string,
  hosts: readonly string[],
  years: number,
  names = fileNames,
): Promise<{ cert: string; key: string }> {
  const paths = { cert: join(dir, names.cert), key: join(dir, names.key) };
  // treat empty files as missing, because a power failure can leave a new file empty
  if (Object.values(paths).every((path) => statSync(path, { throwIfNoEntry: false })?.size)) return paths;
  const { createCa, issueCertificate } = await import('../../base/crypto/certificate.ts');
  const days = years * daysPerYear;
  const ca = await createCa('kuorum self-signed', days);
  const subject = { commonName: 'kuorum', names: [...new Set(hosts)], usages: ['client', 'server'] as const };
  const pair = await issueCertificate(ca, subject, days);
  rmSync(paths.cert, { force: true }); // remove the old certificate first, because it would not match the new key
  writeWholeSync(paths.key, pair.key);
  writeWholeSync(paths.cert, `${pair.cert}${ca.cert}`, { mode: 0o644 });
  return paths;
}
