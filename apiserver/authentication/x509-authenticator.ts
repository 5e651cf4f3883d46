import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';
import { newUnauthorized } from '../../api/meta/status.ts';
import type { Authenticator } from './authenticator.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { User } from '../../api/meta/user.ts';
import { chainsTo } from './certificate-chain.ts';

const clientAuthUsage = '1.3.6.1.5.5.7.3.2';

interface CertificateUser {
  readonly user: User;
  readonly validFromMs: number;
  readonly validToMs: number;
}

/** Returns the values of a subject attribute. Node.js gives a string for one value, and an array for several. */
const valuesOf = (value: string | string[] | undefined): string[] => [value ?? []].flat();

export const isForClients = ({ ext_key_usage: usages }: DetailedPeerCertificate): boolean =>
  usages === undefined || usages.includes(clientAuthUsage);

/**
 * Returns the last of the subject's common names, like Go, because CSR approvers and signers check that one. If we used
 * the first, a node could impersonate any user by putting that user's name before its own in a CSR.
 */
export const commonNameOf = ({ subject }: DetailedPeerCertificate): string => valuesOf(subject?.CN).at(-1) ?? '';

/** The user of a certificate: common name → user, organisations → groups. */
function certificateUser(certificate: DetailedPeerCertificate): User | undefined {
  const name = commonNameOf(certificate);
  if (name === '' || !isForClients(certificate)) return undefined;
  const fingerprint = certificate.fingerprint256.replaceAll(':', '').toLowerCase();
  return {
    name,
    groups: valuesOf(certificate.subject.O),
    extra: { 'authentication.kubernetes.io/credential-id': [`X509SHA256=${fingerprint}`] },
  };
}

/**
 * Authenticates client certificates. TLS has already verified the chain. A connection can outlive its
 * certificate, so we check the validity with each request.
 */
export class X509Authenticator implements Authenticator {
  readonly #nowMs: () => number;
  /** the user of each certificate; an entry is freed with its connection */
  readonly #known = new WeakMap<DetailedPeerCertificate, CertificateUser>();
  readonly #foreign = new WeakSet<DetailedPeerCertificate>();
  readonly #authorities: (() => readonly X509Certificate[]) | undefined;
  readonly #own: () => string | undefined;
  /** fingerprints of the certificates that we present to kubelets. Old ones stay, as their connections may be open */
  readonly #ownFingerprints = new Map<string, string>();

  /**
   * `authorities` is required if the port also accepts certificates from other CAs. `own` returns the PEM of the
   * certificate that this server currently presents to kubelets. We refuse that certificate: a node could report our
   * address as its own, and requests proxied to that node would then come back to us and run with our permissions.
   */
  constructor(
    nowMs: () => number,
    authorities?: () => readonly X509Certificate[],
    own = (): string | undefined => undefined,
  ) {
    this.#nowMs = nowMs;
    this.#authorities = authorities;
    this.#own = own;
    this.#learnOwn();
  }

  authenticate(ctx: RequestContext): User | undefined {
    const certificate = ctx.clientCertificate;
    if (ctx.hasBadCertificate === true) throw newUnauthorized();
    if (certificate === undefined) return undefined;
    if (this.#foreign.has(certificate)) throw newUnauthorized();
    const known = this.#known.get(certificate) ?? this.#read(certificate);
    const now = this.#nowMs();
    if (known === undefined || now < known.validFromMs || now > known.validToMs) throw newUnauthorized();
    return known.user;
  }

  #learnOwn(): void {
    const own = this.#own();
    if (own === undefined || this.#ownFingerprints.has(own)) return;
    this.#ownFingerprints.set(own, new X509Certificate(own).fingerprint256);
  }

  #read(certificate: DetailedPeerCertificate): CertificateUser | undefined {
    this.#learnOwn();
    const isOwn = [...this.#ownFingerprints.values()].includes(certificate.fingerprint256);
    if (isOwn || (this.#authorities !== undefined && !chainsTo(certificate, this.#authorities()))) {
      this.#foreign.add(certificate);
      return undefined;
    }
    const user = certificateUser(certificate);
    if (user === undefined) return undefined;
    const read = {
      user,
      validFromMs: Date.parse(certificate.valid_from),
      validToMs: Date.parse(certificate.valid_to),
    };
    this.#known.set(certificate, read);
    return read;
  }
}
