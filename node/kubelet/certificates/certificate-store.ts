import { X509Certificate } from 'node:crypto';
import { mkdir, readlink, rename, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { syncDirectory } from '../../../base/files/sync-directory.ts';
import { writeWhole } from '../../../base/files/write-whole.ts';
import type { CertificatePair } from './request-certificate.ts';

const pemBlocks = /-----BEGIN [^-]+-----[\s\S]+?-----END [^-]+-----\n?/g;

/** Keeps a certificate and its key in one file, like kubelet. `<name>-current.pem` is a symlink to the newest file. */
export class CertificateStore {
  readonly #folder: string;
  readonly #name: string;

  constructor(folder: string, name: 'kubelet-client' | 'kubelet-server') {
    this.#folder = folder;
    this.#name = name;
  }

  get currentPath(): string {
    return join(this.#folder, `${this.#name}-current.pem`);
  }

  /** Returns undefined if there is no readable certificate. */
  async read(): Promise<CertificatePair | undefined> {
    const text = await readTextOrEmpty(this.currentPath);
    const blocks = text.match(pemBlocks) ?? [];
    const cert = blocks.filter((block) => block.includes('BEGIN CERTIFICATE')).join('');
    const key = blocks.find((block) => block.includes('PRIVATE KEY'));
    return cert === '' || key === undefined ? undefined : { cert, key };
  }

  async write({ cert, key }: CertificatePair, nowMs: number): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    const time = new Date(nowMs).toISOString().slice(0, 19).replaceAll(':', '-').replace('T', '-');
    const file = `${this.#name}-${time}.pem`;
    await writeWhole(join(this.#folder, file), cert + key);
    const before = await readlink(this.currentPath).catch(() => undefined);
    await rm(`${this.currentPath}.new`, { force: true });
    await symlink(file, `${this.currentPath}.new`);
    await rename(`${this.currentPath}.new`, this.currentPath);
    await syncDirectory(this.#folder);
    if (before !== undefined && before !== file) await rm(join(this.#folder, before), { force: true });
  }
}

export interface Lifetime {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A pair that TLS cannot use counts as expired, so that the kubelet replaces it. */
export function lifetimeOf({ cert, key }: CertificatePair): Lifetime {
  try {
    createSecureContext({ cert, key });
    const { validFrom, validTo } = new X509Certificate(cert);
    return { fromMs: Date.parse(validFrom) || 0, untilMs: Date.parse(validTo) || 0 };
  } catch {
    return { fromMs: 0, untilMs: 0 };
  }
}

const renewedAfterMin = 0.7;
const renewedAfterSpread = 0.2;

/**
 * Returns when to renew: after 70 to 90 % of the certificate's lifetime, so that not all nodes renew at once. `jitter`
 * is a random number from 0 to 1.
 */
export const renewalMs = ({ fromMs, untilMs }: Lifetime, jitter: number): number =>
  fromMs + (untilMs - fromMs) * (renewedAfterMin + renewedAfterSpread * jitter);
