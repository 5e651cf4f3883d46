import { createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { writeYaml } from '../../../api/codec/yaml.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import {
  KubeconfigMergeError,
  lacksContext,
  renewEntry,
  repairAmongOthers,
  useContext,
  type KubeconfigEntry,
} from './merge-entries.ts';
import type { Layout } from '../layout/layout.ts';
import { readPair, readPkiFile } from '../pki/pem-files.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/**
 * Converts an EC key to SEC1 (`BEGIN EC PRIVATE KEY`), as k3s writes it.
 * Java clients would mistake `BEGIN PRIVATE KEY` for an RSA key.
 */
function clientKey(pem: string): string {
  const key = createPrivateKey(pem);
  return key.asymmetricKeyType === 'ec' ? key.export({ type: 'sec1', format: 'pem' }) : pem;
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

/** Returns the cluster with the admin's credentials, as a kubeconfig entry called `name`. */
export function adminEntry({ pkiDir, balancerUrl: server }: Layout, name: string): KubeconfigEntry {
  const authority = base64(readPkiFile(pkiDir, 'ca.crt'));
  const { cert, key } = readPair(pkiDir, 'admin');
  return { name, server, authority, certificate: base64(cert), key: base64(clientKey(key)) };
}

/** Returns the kubeconfig with the entry's client certificate, or '' if it is invalid YAML. */
function withCertificate(text: string, entry: KubeconfigEntry): string {
  try {
    return text === '' || text.includes(entry.certificate) ? text : renewEntry(text, entry);
  } catch (error) {
    if (error instanceof KubeconfigMergeError) return '';
    throw error;
  }
}

/** Finds the fields without parsing the YAML, which would slow down each start. Group 2 is the value. */
const neededField =
  /\b(?:server|certificate-authority-data|client-(?:certificate|key)-data)["']?:\s+(["']?)([^\s"',{}]+)\1(?=[\s,}]|$)/g;

/**
 * Returns a working kubeconfig in place of `text`. While $KUBECONFIG names this file, other tools add their clusters to
 * it, so those must stay. A file that cannot be parsed is saved as `kubeconfig.invalid`.
 */
function repaired(layout: Layout, text: string, entry: KubeconfigEntry): string {
  try {
    const shared = text === '' ? undefined : repairAmongOthers(text, entry);
    if (shared !== undefined) return shared;
  } catch (error) {
    if (!(error instanceof KubeconfigMergeError)) throw error;
    writeWholeSync(`${layout.kubeconfig}.invalid`, text);
  }
  return kubeconfigFor(layout, 'admin');
}

/** Writes the cluster's kubeconfig. In a valid file it updates only the credentials, to keep the user's edits. */
export function writeKubeconfig(layout: Layout, isDurable = true): void {
  const entry = adminEntry(layout, layout.config.name);
  const present = textOf(layout);
  // older Kuorum versions wrote the key as PKCS#8, which Java clients misread, so convert it
  const pkcs8 = base64(readPkiFile(layout.pkiDir, 'admin.key'));
  const updated = withCertificate(present, entry).replaceAll(pkcs8, entry.key);
  const values = [...updated.matchAll(neededField)].map((found) => found[2]);
  const needed = [entry.server, entry.authority, entry.certificate, entry.key];
  const isUsable = hasWholeKubeconfig(layout, present) && needed.every((value) => values.includes(value));
  const text = isUsable ? updated : repaired(layout, present, entry);
  if (text !== present) writeWholeSync(layout.kubeconfig, text, { isDurable });
}

/** True if the kubeconfig has lost its current context. False for invalid YAML, which the user may still correct. */
export function hasLostContext(layout: Layout): boolean {
  try {
    return lacksContext(textOf(layout), layout.config.name);
  } catch (error) {
    if (error instanceof KubeconfigMergeError) return false;
    throw error;
  }
}

/** Makes the cluster's context the current one if the kubeconfig has none. The user's entries stay. */
export function maybeRestoreContext(layout: Layout): void {
  if (hasLostContext(layout))
    writeWholeSync(layout.kubeconfig, useContext(textOf(layout), adminEntry(layout, layout.config.name)));
}
