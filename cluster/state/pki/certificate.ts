export { createCa, issueCertificate } from '../../../base/crypto/certificate.ts';
