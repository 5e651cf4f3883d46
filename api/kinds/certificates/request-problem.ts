import type { Pkcs10CertificateRequest } from '@peculiar/x509';
import { base64ToBytes } from '../../meta/base64.ts';
import { certificateRequestIn } from '../../meta/pem.ts';
import { loadX509 } from './x509.ts';

/**
 * Returns an error message for `spec.request` (PEM in base64); undefined if it is a CSR with a valid self-signature.
 */
export async function requestProblem(request: string): Promise<string | undefined> {
  const body = certificateRequestIn(new TextDecoder().decode(base64ToBytes(request)));
  if (body === undefined) return 'PEM block type must be CERTIFICATE REQUEST';
  const x509 = await loadX509();
  let parsed: Pkcs10CertificateRequest;
  try {
    parsed = new x509.Pkcs10CertificateRequest(base64ToBytes(body));
  } catch {
    return 'asn1: structure error: malformed certificate request';
  }
  const signed = await parsed.verify().catch(() => false);
  return signed ? undefined : 'x509: invalid signature: it does not match the key in the request';
}
