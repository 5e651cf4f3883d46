import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createCa, issueCertificate, type Subject } from '../base/crypto/certificate.ts';

const days = 2;

/** A folder with a CA and the certificates that it has signed. */
export class CertificateFolder {
  readonly folder: string;
  readonly #ca: Awaited<ReturnType<typeof createCa>>;

  private constructor(folder: string, ca: Awaited<ReturnType<typeof createCa>>) {
    this.folder = folder;
    this.#ca = ca;
  }

  static async create(folder: string, name: string): Promise<CertificateFolder> {
    mkdirSync(folder, { recursive: true });
    const made = new CertificateFolder(folder, await createCa(name, days));
    writeFileSync(made.path('ca.crt'), made.#ca.cert);
    return made;
  }

  /** The CA certificate as PEM. */
  get ca(): string {
    return this.#ca.cert;
  }

  path(file: string): string {
    return join(this.folder, file);
  }

  /** Writes `<name>.crt` and `<name>.key`. With `validDays` below 0, the certificate has already expired. */
  async issue(name: string, subject: Subject, validDays = days): Promise<{ cert: string; key: string }> {
    const pair = await issueCertificate(this.#ca, subject, validDays);
    writeFileSync(this.path(`${name}.crt`), pair.cert);
    writeFileSync(this.path(`${name}.key`), pair.key, { mode: 0o600 });
    return pair;
  }

  /** Returns etcd's flags for mutual TLS on the client and peer ports, with the certificate `name`. */
  memberFlags(name: string): string[] {
    const files = { 'cert-file': `${name}.crt`, 'key-file': `${name}.key`, 'trusted-ca-file': 'ca.crt' };
    return ['', 'peer-'].flatMap((prefix) => [
      ...Object.entries(files).map(([flag, file]) => `--${prefix}${flag}=${this.path(file)}`),
      `--${prefix}client-cert-auth`,
    ]);
  }
}
