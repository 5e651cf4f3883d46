import { type X509Certificate, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { coversNames } from '../../../base/crypto/covers-names.ts';
import { throwIfFault } from '../../../base/system/finding.ts';
import { dayMs, machineTimeMs, systemClock } from '../../../base/clock.ts';
import { makeFolderSync } from '../../../base/files/make-folder.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { type Layout, fleetName } from '../layout/layout.ts';
import { type CaName, caNames, checkAuthorities } from './authorities.ts';
import { certificateIn, parsed, readCertificate, readPair, writePair } from './pem-files.ts';
import type { Subject, Validity } from '../../../base/crypto/certificate.ts';
import type { KeyPair } from '../../../base/crypto/key-pair.ts';

/** The name in the API servers' client certificate. It is their user if the store has authentication enabled. */
export const storeUser = 'kube-apiserver-etcd-client';

const caDays = 3650;

interface Leaf {
  readonly ca: CaName;
  readonly subject: Subject;
}

const loopback = ['localhost', '127.0.0.1', '::1'];

/** Returns the certificates that this machine needs, by name. */
export function leafCertificatesOf({
  config,
  replicas,
  nodes,
  fleet,
  apiAddresses,
  apiServiceAddresses,
}: Layout): Record<string, Leaf> {
  const apiNames = [
    ...loopback,
    'kubernetes',
    'kubernetes.default',
    'kubernetes.default.svc',
    'kubernetes.default.svc.cluster.local',
    ...apiServiceAddresses,
    ...apiAddresses,
    ...config.tls.extraNames,
    ...(config.apiServer.address === '' ? [] : [config.apiServer.address]),
  ];
  const client = (commonName: string, ...organizations: string[]): Leaf => ({
    ca: 'ca',
    subject: { commonName, organizations, usages: ['client'] },
  });
  const kubeletServer = (commonName: string, ...names: string[]): Leaf => ({
    ca: 'ca',
    subject: { commonName, organizations: ['system:nodes'], names: [...loopback, ...names], usages: ['server'] },
  });
  const ofReplicas: Record<string, Leaf> = {
    scheduler: client('system:kube-scheduler'),
    apiserver: { ca: 'ca', subject: { commonName: 'kube-apiserver', names: apiNames, usages: ['server'] } },
    'front-proxy-client': {
      ca: 'front-proxy-ca',
      subject: { commonName: 'front-proxy-client', usages: ['client'] },
    },
    'apiserver-etcd-client': {
      ca: 'etcd-ca',
      subject: { commonName: storeUser, usages: ['client'] },
    },
    ...Object.fromEntries(
      replicas.map(({ name }): [string, Leaf] => [
        `${name}-etcd`,
        { ca: 'etcd-ca', subject: { commonName: name, names: loopback, usages: ['client', 'server'] } },
      ]),
    ),
    // in system:masters, as in older kubeadm versions, so that kubelets authorize it without asking an API server
    'apiserver-kubelet-client': client('kube-apiserver-kubelet-client', 'system:masters'),
  };
  return {
    admin: client('kubernetes-admin', 'system:masters'),
    'controller-manager': client('system:kube-controller-manager'),
    'kube-proxy': client('system:kube-proxy'),
    ...(replicas.length > 0 && ofReplicas),
    ...Object.fromEntries(nodes.map(({ name }) => [name, client(`system:node:${name}`, 'system:nodes')])),
    ...Object.fromEntries(
      nodes.map(({ name, addresses }): [string, Leaf] => [
        `${name}-server`,
        kubeletServer(`system:node:${name}`, name, ...addresses),
      ]),
    ),
    ...(fleet.length > 0 && { [`${fleetName}-server`]: kubeletServer(`system:node:${fleetName}`) }),
  };
}

const validityOf = ({ validFrom, validTo }: X509Certificate): Validity => ({
  fromMs: Date.parse(validFrom),
  toMs: Date.parse(validTo),
});

/** Returns a warning if this machine's clock shows a time before the cluster was created. */
export function clockWarning({ pkiDir }: Layout): string | undefined {
  const validFrom = readCertificate(pkiDir, 'ca')?.validFrom;
  if (validFrom === undefined) return undefined; // the cluster is new, or ca.crt is damaged, which a later step reports
  const now = new Date(machineTimeMs(systemClock));
  if (now >= new Date(validFrom)) return undefined;
  return `This machine's clock shows ${now.toISOString()}, but the cluster was created on ${validFrom}. The cluster will work once the clock is correct`;
}

/**
 * True if less than a third of the certificate's lifetime remains, or if it is not valid yet, lacks a required host
 * name or IP, or was signed by another CA.
 */
function needsRenewal(certificate: X509Certificate, ca: X509Certificate, subject: Subject, days: number): boolean {
  const { fromMs: from, toMs: to } = validityOf(certificate);
  const life = Math.min(to - from, days * dayMs);
  const left = to - machineTimeMs(systemClock);
  const missing = !coversNames(certificate, subject.names);
  return from > machineTimeMs(systemClock) || left < life / 3 || missing || !certificate.verify(ca.publicKey);
}

async function ensureCa(dir: string, name: CaName, clusterName: string, isDurable: boolean): Promise<KeyPair> {
  if (existsSync(join(dir, `${name}.crt`))) return readPair(dir, name);
  const { createCa } = await import('../../../base/crypto/certificate.ts');
  const pair = await createCa(`${clusterName}-${name}`, caDays);
  await writePair(dir, name, pair, isDurable);
  return pair;
}

/** Creates the signing keys for service account tokens. They are never rotated, as that would invalidate all tokens. */
function ensureTokenKeys(dir: string, isDurable: boolean): void {
  const keyFile = join(dir, 'sa.key');
  if (!existsSync(keyFile)) {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    writeWholeSync(keyFile, privateKey.export({ type: 'pkcs8', format: 'pem' }), { isDurable });
  }
  const publicKey = createPublicKey(readFileSync(keyFile)).export({ type: 'spki', format: 'pem' });
  writeWholeSync(join(dir, 'sa.pub'), publicKey, { mode: 0o644, isDurable });
}

/**
 * How often a running cluster looks for certificates to renew. Timers pause while the machine is suspended, and
 * certificates may expire meanwhile. So after the machine wakes, the cluster may be unusable for up to this long.
 */
export const certificateCheckMs = 30_000;

/** Returns the names of the certificates that are missing or need renewal. */
export function dueLeafCertificates(layout: Layout): string[] {
  const dir = layout.pkiDir;
  const cas = new Map(caNames.map((name) => [name, readCertificate(dir, name)]));
  const isGood = (name: string, { ca, subject }: Leaf): boolean => {
    const authority = cas.get(ca);
    const current = certificateIn(dir, name);
    if (authority === undefined || current === undefined) return false;
    return !needsRenewal(current, authority, subject, layout.config.tls.certificateDays);
  };
  return Object.entries(leafCertificatesOf(layout)).flatMap(([name, leaf]) => (isGood(name, leaf) ? [] : [name]));
}

/**
 * Returns the names of the leaf certificates to issue: all of them if the `tls` settings differ from `before`. Adds
 * `sa` if the service account signing keys are missing. Returns none on a machine without replicas, which gets its
 * certificates from the other machines. Writes nothing, and throws if `checkAuthorities` finds a fault.
 */
export function dueCertificates(layout: Layout, before = layout, isRunning = false): string[] {
  throwIfFault(checkAuthorities(layout, isRunning));
  if (layout.replicas.length === 0) return [];
  const dir = layout.pkiDir;
  const hasSameSettings = isDeepStrictEqual(before.config.tls, layout.config.tls);
  const leaves = hasSameSettings ? dueLeafCertificates(layout) : Object.keys(leafCertificatesOf(layout));
  const hasTokenKeys = existsSync(join(dir, 'sa.key')) && parsed(dir, 'sa.pub', createPublicKey) !== undefined;
  return hasTokenKeys ? leaves : [...leaves, 'sa'];
}

/**
 * Creates missing certificates and renews old ones. Returns their names. With `isDurable`, it also fsyncs the files.
 */
export async function ensurePki(
  layout: Layout,
  isDurable = true,
  due: readonly string[] = dueCertificates(layout),
): Promise<readonly string[]> {
  if (due.length === 0) return due;
  const { pkiDir: dir, config } = layout;
  makeFolderSync(dir, 0o700);
  const cas = await Promise.all(caNames.map((name) => ensureCa(dir, name, config.name, isDurable)));
  // key generation and signing run in Node.js' thread pool
  const issue = async ([name, { ca, subject }]: [string, Leaf]): Promise<void> => {
    const { issueCertificate } = await import('../../../base/crypto/certificate.ts');
    const old = certificateIn(dir, name);
    const days = config.tls.certificateDays;
    const pair = await issueCertificate(cas[caNames.indexOf(ca)]!, subject, days, old && validityOf(old));
    await writePair(dir, name, pair, isDurable);
  };
  await Promise.all(
    Object.entries(leafCertificatesOf(layout))
      .filter(([name]) => due.includes(name))
      .map(issue),
  );
  if (due.includes('sa')) ensureTokenKeys(dir, isDurable);
  return due;
}
