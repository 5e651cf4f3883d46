import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import type { Layout } from '../../cluster/files.ts';
import { fault, ok, warning } from '../../base/system/finding.ts';
import type { Finding } from '../../base/system/finding.ts';

const clockLeewayMs = 60_000;

/** Reports a wrong clock if the cluster's state file has a modification time in the future. */
export function checkClock({ stateFile }: Layout, nowMs = systemClock.nowMs()): Finding {
  const now = rfc3339(nowMs);
  const written = existsSync(stateFile) ? statSync(stateFile).mtimeMs : 0;
  if (written <= nowMs + clockLeewayMs) return ok('clock', now);
  const text = `the clock says ${now}, but the cluster's files are from ${rfc3339(written)}`;
  return fault('clock', text, 'Set the clock: timedatectl set-ntp true');
}

const authorities = ['ca.crt', 'etcd-ca.crt', 'front-proxy-ca.crt'];

export function checkCertificates({ pkiDir }: Layout, nowMs = systemClock.nowMs()): Finding {
  const files = existsSync(pkiDir) ? readdirSync(pkiDir).filter((name) => name.endsWith('.crt')) : [];
  if (files.length === 0) return ok('certificates', 'not created yet; the first start creates them');
  const damaged: string[] = [];
  const ends = files.flatMap((name) => {
    try {
      return { name, endMs: Date.parse(new X509Certificate(readFileSync(join(pkiDir, name))).validTo) };
    } catch {
      damaged.push(name);
      return [];
    }
  });
  if (damaged.length > 0) {
    const pairs = damaged.map((name) => shellQuote(join(pkiDir, name))).join(' ');
    return fault('certificates', `cannot be read: ${damaged.join(', ')}`, `rm ${pairs} && kuorum up`);
  }
  const expired = ends.filter(({ endMs }) => endMs < nowMs).map(({ name }) => name);
  const authority = expired.find((name) => authorities.includes(name));
  if (authority !== undefined) {
    const pair = `${shellQuote(pkiDir)}/${authority.replace('.crt', '.*')}`;
    return fault('certificates', `the authority ${authority} has expired`, `kuorum down && rm ${pair} && kuorum up`);
  }
  if (expired.length > 0) return warning('certificates', `expired: ${expired.join(', ')}`, 'kuorum up');
  return ok('certificates', `valid until ${rfc3339(Math.min(...ends.map(({ endMs }) => endMs)))}`);
}
