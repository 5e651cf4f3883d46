import { messageOf } from '../../base/message-of.ts';
import { loadX509 } from '../../api/kinds/certificates/x509.ts';
import { certificateRequestIn } from '../../api/meta/pem.ts';

export interface SigningRequestSubject {
  readonly commonName: string;
  readonly organizations: readonly string[];
}

/**
 * Reads the subject of a certificate request. `encoded` is a CertificateSigningRequest's `spec.request`: PEM in base64.
 */
export async function parseSigningRequest(
  encoded: string,
): Promise<SigningRequestSubject | { readonly problem: string }> {
  const body = certificateRequestIn(Buffer.from(encoded, 'base64').toString('latin1'));
  if (body === undefined) return { problem: 'PEM block type must be CERTIFICATE REQUEST' };
  const { Pkcs10CertificateRequest } = await loadX509();
  try {
    const { subjectName } = new Pkcs10CertificateRequest(Buffer.from(body, 'base64'));
    return { commonName: subjectName.getField('CN').at(-1) ?? '', organizations: subjectName.getField('O') };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}
