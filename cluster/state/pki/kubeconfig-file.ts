import { createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { writeYaml } from '../../../api/codec/yaml.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import type { Layout } from '../layout/layout.ts';
import { readPair, readPkiFile } from './pem-files.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/**
 * Converts an EC key to SEC1 (`BEGIN EC PRIVATE KEY`), as k3s writes it.
 * Java clients would mistake `BEGIN PRIVATE KEY` for an RSA key.
 */
function clientKey(pem: string): string {
  const key = createPrivateKey(pem);
  return key.asymmetricKeyType === 'ec' ? key.export({ type: 'sec1', format: 'pem' }).toString() : pem;
}

/** Returns a self-contained kubeconfig with the certificate and key called `name` in the PKI folder. */
export function kubeconfigFor(layout: Layout, name: string): string {
  const { cert, key } = readPair(layout.pkiDir, name);
  const cluster = layout.config.name;
  const user = `${cluster}-${name}`;
  return writeYaml(
    {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': cluster,
      clusters: [
        {
          name: cluster,
          cluster: {
            server: layout.balancerUrl,
            'certificate-authority-data': base64(readPkiFile(layout.pkiDir, 'ca.crt')),
          },
        },
      ],
      users: [
        { name: user, user: { 'client-certificate-data': base64(cert), 'client-key-data': base64(clientKey(key)) } },
      ],
      contexts: [{ name: cluster, context: { cluster, user } }],
    },
    { lineWidth: 0 },
  );
}

const textOf = ({ kubeconfig }: Layout): string => (existsSync(kubeconfig) ? readFileSync(kubeconfig, 'utf8') : '');

/**
 * False if the kubeconfig is missing or truncated. Parsing the file would slow down `up`, so this only checks that its
 * last line is complete. That line is `user` as we write the file, and `client-key-data` after kubectl rewrites it.
 */
export const hasWholeKubeconfig = (layout: Layout, text = textOf(layout)): boolean =>
  [/\buser"?: \S+\s/, /\bclient-key-data"?: \S+\s/].every((line) => line.test(text));

/** Writes the cluster's kubeconfig. Keeps a valid existing one, as users may have edited its namespace or contexts. */
export function writeKubeconfig(layout: Layout, isDurable = true): void {
  const { kubeconfig, balancerUrl, pkiDir } = layout;
  const authority = base64(readPkiFile(pkiDir, 'ca.crt'));
  const { cert, key } = readPair(pkiDir, 'admin');
  const needed = [`server: ${balancerUrl}\n`, authority, base64(cert)];
  const present = textOf(layout);
  if (!hasWholeKubeconfig(layout, present) || !needed.every((part) => present.includes(part)))
    writeWholeSync(kubeconfig, kubeconfigFor(layout, 'admin'), { isDurable });
  // older Kuorum versions wrote the key as PKCS#8, which Java clients misread, so convert it
  else if (present.includes(base64(key))) {
    writeWholeSync(kubeconfig, present.replaceAll(base64(key), base64(clientKey(key))));
  }
}
