import { createPrivateKey } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../../base/clock.ts';
import { type Finding, fault, ok, warning } from '../../../base/system/finding.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { otherMachines } from '../config/machine-table.ts';
import type { Layout } from '../layout/layout.ts';
import { parsed, readCertificate, unusableFileOf } from './pem-files.ts';

/**
 * The store and the front proxy each have their own CA. So a client certificate for the API server can neither access
 * the store, nor impersonate a user at an extension API server.
 */
export const caNames = ['ca', 'etcd-ca', 'front-proxy-ca'] as const;
export type CaName = (typeof caNames)[number];

function unusableFiles({ pkiDir: dir, replicas }: Layout): string[] {
  // a worker has only ca.crt, and no CA keys
  if (replicas.length === 0) return readCertificate(dir, 'ca') ? [] : ['ca.crt'];
  const ofCas = caNames.flatMap((name) => unusableFileOf(dir, name));
  return parsed(dir, 'sa.key', createPrivateKey) ? ofCas : [...ofCas, 'sa.key'];
}

/** Returns the credentials that stop working when these files are replaced. */
const dependentsOf = (files: readonly string[]): string[] => [
  ...(files.some((file) => file.startsWith('ca.')) ? ['copied or merged kubeconfigs'] : []),
  ...(files.some((file) => file.includes('-ca.')) ? ['copied certificates'] : []),
  ...(files.includes('sa.key') ? ['service account tokens'] : []),
];

const replacingText = (files: readonly string[]): string =>
  `New keys keep the cluster's data, but invalidate ${dependentsOf(files).join(' and ')}`;

const replacingCommand = (dir: string, names: readonly string[]): string =>
  ['kuorum down', ...names.map((name) => `rm ${shellQuote(dir)}/${name}.*`), 'kuorum up'].join(' && ');

/** The CAs are made together, so they usually expire together. */
function expiryOf(dir: string, nowMs: number): Finding | undefined {
  const expired = caNames.filter((name) => Date.parse(readCertificate(dir, name)?.validTo ?? '') < nowMs);
  if (expired.length === 0) return undefined;
  const files = expired.map((name) => `${name}.crt`);
  return fault(
    'certificates',
    `expired, unless this machine's clock is wrong: ${files.join(', ')}. ${replacingText(files)}`,
    replacingCommand(dir, expired),
  );
}

/**
 * Checks the CAs and the signing key for tokens. `up` creates missing ones, and a warning announces that. It is a fault
 * if running components or other machines still trust the old ones, or if a file is damaged and may yet be restored.
 */
export function checkAuthorities(layout: Layout, isRunning: boolean, nowMs = systemClock.nowMs()): Finding {
  const { pkiDir: dir, config } = layout;
  const files = unusableFiles(layout);
  if (files.length === 0) return expiryOf(dir, nowMs) ?? ok('certificates', 'the authorities are intact');
  const problem = `missing or damaged in ${dir}: ${files.join(', ')}`;
  // a machine that is about to join has no state file, and will get the authorities from the others
  const others = existsSync(layout.stateFile) ? otherMachines(config.machines) : [];
  const holder = others.find(({ replicas }) => replicas.length > 0 || files.join() === 'ca.crt');
  if (holder !== undefined) {
    const wanted = layout.replicas.length === 0 ? 'ca.crt' : files.map((file) => file.replace(/\w+$/, '*')).join(', ');
    const from = `the cluster's pki folder on ${holder.name}`;
    return fault('certificates', problem, `Copy ${wanted} from ${from}, then run \`kuorum up\``);
  }
  const damaged = files
    .map((file) => file.replace(/\.\w+$/, ''))
    .filter((name) => existsSync(join(dir, name === 'sa' ? 'sa.key' : `${name}.crt`)));
  const rejoin = others.length > 0 ? '. The workers must join again' : '';
  const replacing = `${replacingText(files)}${rejoin}`;
  if (damaged.length > 0 || isRunning) {
    const mend = replacingCommand(dir, damaged);
    return fault('certificates', `${problem}. Restore the originals if you have them. ${replacing}`, mend);
  }
  // an existing kubeconfig shows that the certificates once existed, and were lost
  if (existsSync(layout.kubeconfig)) return warning('certificates', `${problem}. ${replacing}`, 'kuorum up');
  return ok('certificates', 'not created yet; the first start creates them');
}
