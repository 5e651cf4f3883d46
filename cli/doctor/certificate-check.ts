import { constants, existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import {
  caNames,
  checkAuthorities,
  hasLostContext,
  hasWholeKubeconfig,
  leafCertificatesOf,
  readCertificate,
  runningComponents,
  unusableFileOf,
} from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';
import { fault, ok, warning, type Finding } from '../../base/system/finding.ts';

const clockLeewayMs = 60_000;

/** Reports a wrong clock if the cluster's state file has a modification time in the future. */
export function checkClock({ stateFile }: Layout, nowMs = systemClock.nowMs()): Finding {
  const now = rfc3339(nowMs);
  const written = existsSync(stateFile) ? statSync(stateFile).mtimeMs : 0;
  if (written <= nowMs + clockLeewayMs) return ok('clock', now);
  const text = `the clock says ${now}, but the cluster's files are from ${rfc3339(written)}`;
  return fault('clock', text, 'Set the clock: timedatectl set-ntp true');
}

/** Returns how to replace a leaf certificate. A worker cannot sign one, and needs its admin certificate to start. */
const renewalOf = ({ replicas }: Layout): string =>
  replicas.length > 0
    ? 'kuorum up'
    : 'Wait a minute if this worker is running. Otherwise restore the files, or run `kuorum reset` and join again';

const othersMay = (bit: number, path: string): boolean =>
  ((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & bit) !== 0;

/** Returns the admin credentials that other users can read. Returns none if they cannot enter the data folder. */
const exposedSecrets = ({ dataDir }: Layout): string[] =>
  othersMay(constants.S_IXOTH, dataDir)
    ? ['pki/ca.key', 'kubeconfig'].filter((file) => othersMay(constants.S_IROTH, join(dataDir, file)))
    : [];

/** Checks the files that the cluster uses, and ignores all others in the PKI folder. */
export function checkCertificates(layout: Layout, nowMs = systemClock.nowMs()): Finding {
  const { pkiDir } = layout;
  const authorities = checkAuthorities(layout, runningComponents(layout).length > 0, nowMs);
  if (authorities.state !== 'ok' || !existsSync(join(pkiDir, 'ca.crt'))) return authorities;
  const leaves = Object.keys(leafCertificatesOf(layout));
  const unusable = leaves.flatMap((name) => unusableFileOf(pkiDir, name));
  const ends = [...caNames, ...leaves].flatMap((name) => {
    const certificate = readCertificate(pkiDir, name);
    return certificate === undefined ? [] : { name: `${name}.crt`, endMs: Date.parse(certificate.validTo) };
  });
  const expired = ends.filter(({ endMs }) => endMs < nowMs).map(({ name }) => name);
  if (unusable.length > 0) {
    // a cluster of an older version lacks some certificates, and works without them
    const report = unusable.some((file) => existsSync(join(pkiDir, file))) ? fault : warning;
    return report('certificates', `missing or damaged in ${pkiDir}: ${unusable.join(', ')}`, renewalOf(layout));
  }
  if (expired.length > 0) return warning('certificates', `expired: ${expired.join(', ')}`, 'kuorum up');
  if (!hasWholeKubeconfig(layout))
    return warning('certificates', `${layout.kubeconfig} is missing or damaged`, 'kuorum up');
  if (hasLostContext(layout))
    return warning('certificates', `${layout.kubeconfig} has no current context`, 'kuorum up');
  const exposed = exposedSecrets(layout);
  if (exposed.length > 0)
    return warning('certificates', `world-readable: ${exposed.join(', ')}`, `chmod go= ${shellQuote(layout.dataDir)}`);
  return ok('certificates', `valid until ${rfc3339(Math.min(...ends.map(({ endMs }) => endMs)))}`);
}
