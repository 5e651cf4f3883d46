import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';

/**
 * Returns the TLS options for a server whose certificate must have `name`. An IP address is checked but not sent,
 * because TLS forbids it as a server name, and Node.js refuses it.
 */
export function expectServerName(name: string) {
  if (isIP(name) === 0) return { servername: name };
  return {
    servername: '',
    checkServerIdentity: (_host: string, certificate: PeerCertificate) => checkServerIdentity(name, certificate),
  };
}
