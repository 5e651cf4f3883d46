/**
 * A worker (a machine without a replica) generates its own keys, and a machine with a replica signs the certificates.
 * The signing machine alone decides what the certificates contain.
 */
import { generateKeyPairSync } from 'node:crypto';
import { UserError } from '../../base/user-error.ts';
import { machineTimeMs, systemClock } from '../../base/clock.ts';
import type { Machine } from '../state/config/machine-table.ts';
import { layoutOf, type Layout } from '../state/layout/layout.ts';
import type { OpeningMessage, Request } from '../link/link.ts';
import { checked, list, machinesMax, object, text } from '../link/shapes.ts';
import { dueLeafCertificates, leafCertificatesOf } from '../state/pki/cluster-pki.ts';
import { readPair, writePair } from '../state/pki/pem-files.ts';

interface SigningRequest {
  readonly name: string;
  /** SPKI in base64 */
  readonly publicKey: string;
}

const isSigningRequests = list(
  object<SigningRequest>({ name: text(/^[\w-]{1,40}$/), publicKey: text(/^[\w+/=]{1,200}$/) }),
  2 * machinesMax + 10,
);

/** Resolves with the certificates in the order of the requests. */
export async function signForWorker(
  { config, pkiDir, replicas }: Layout,
  from: Machine,
  opening: OpeningMessage,
): Promise<string[]> {
  if (config.machines === undefined || replicas.length === 0 || from.replicas.length > 0) {
    throw new UserError('only machines with a replica sign certificates, and only for workers');
  }
  const machines = { ...config.machines, machines: [from], own: from.key };
  const leaves = leafCertificatesOf(layoutOf({ ...config, machines }));
  const { signCertificate } = await import('../../base/crypto/certificate.ts');
  const ca = readPair(pkiDir, 'ca');
  // a worker whose clock is behind would otherwise find its new certificates not valid yet, and ask again at once
  const { clockMs } = opening;
  const asked = typeof clockMs === 'number' ? { fromMs: Math.max(0, clockMs), toMs: 0 } : undefined;
  const sign = ({ name, publicKey }: SigningRequest): Promise<string> => {
    if (!Object.hasOwn(leaves, name)) throw new UserError(`${from.name} has no certificate ${name}`);
    const key = Buffer.from(publicKey, 'base64');
    return signCertificate(ca, leaves[name]!.subject, config.tls.certificateDays, key, asked);
  };
  return Promise.all(checked(isSigningRequests, opening['wishes']).map(async (wish) => sign(wish)));
}

/** On a worker, requests the certificates that are missing or need renewal. Resolves with their names. */
export async function renewWorkerCertificates(
  layout: Layout,
  ask: (request: Request) => Promise<string[]>,
): Promise<string[]> {
  const names = layout.replicas.length > 0 ? [] : dueLeafCertificates(layout);
  if (names.length === 0) return names;
  const pairs = names.map((name) => ({ name, ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) }));
  const wishes = pairs.map(({ name, publicKey }) => ({
    name,
    publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'),
  }));
  const certificates = await ask({ service: 'sign', wishes, clockMs: machineTimeMs(systemClock) });
  for (const [i, { name, privateKey }] of pairs.entries()) {
    const key = privateKey.export({ type: 'pkcs8', format: 'pem' });
    await writePair(layout.pkiDir, name, { key, cert: certificates[i] ?? '' }, true);
  }
  return names;
}
