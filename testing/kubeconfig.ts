import { writeFileSync } from 'node:fs';

const base64 = (pem: string): string => Buffer.from(pem).toString('base64');

/** Writes a kubeconfig for a user with a client certificate, and returns its path. */
export function writeKubeconfig(path: string, server: string, ca: string, user: { cert: string; key: string }): string {
  const credentials = { 'client-certificate-data': base64(user.cert), 'client-key-data': base64(user.key) };
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority-data': base64(ca) } }],
    users: [{ name: 'test', user: credentials }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  };
  writeFileSync(path, JSON.stringify(config), { mode: 0o600 });
  return path;
}
