import 'reflect-metadata'; // must be imported before @peculiar/x509
import { Pkcs10CertificateRequest, SubjectAlternativeNameExtension } from '@peculiar/x509';
import { certificateRequestIn } from '../../api/meta/pem.ts';

/** The contents of a certificate request. */
export interface RequestedCertificate {
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly emails: readonly string[];
  readonly uris: readonly string[];
}

const san = '2.5.29.17';

/** Parses a CertificateSigningRequest's `spec.request`, which is PEM in base64. Throws if it is invalid. */
export function parseCertificateRequest(encoded: string): Pkcs10CertificateRequest {
  const body = certificateRequestIn(Buffer.from(encoded, 'base64').toString('latin1'));
  if (body === undefined) throw new Error('PEM block type must be CERTIFICATE REQUEST');
  return new Pkcs10CertificateRequest(Buffer.from(body, 'base64'));
}

export function requestedCertificate(request: Pkcs10CertificateRequest): RequestedCertificate {
  const extension = request.getExtension(san);
  const names = extension instanceof SubjectAlternativeNameExtension ? extension.names.items : [];
  const of = (type: string): string[] => names.filter((name) => name.type === type).map(({ value }) => value);
  return {
    commonName: request.subjectName.getField('CN').at(-1) ?? '',
    organizations: request.subjectName.getField('O'),
    dnsNames: of('dns'),
    ipAddresses: of('ip'),
    emails: of('email'),
    uris: of('url'),
  };
}
