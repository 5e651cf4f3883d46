import { timingSafeEqual } from 'node:crypto';
import {
  bootstrapTokenNamespace,
  bootstrapTokenType,
  remainingMs,
  secretText,
} from '../../api/meta/bootstrap-token.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { User } from '../../api/meta/user.ts';
import type { Secret } from '../../api/types/core-v1.ts';
import type { TokenAuthenticator } from './bearer-authenticator.ts';

const tokenPattern = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
const groupPattern = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/;
const defaultGroup = 'system:bootstrappers';

const same = (a: string, b: string): boolean =>
  a.length === b.length && timingSafeEqual(Buffer.from(a), Buffer.from(b));

/**
 * Returns the token's user groups, sorted. Returns undefined if any group is not allowed for bootstrap tokens; such a
 * token is invalid.
 */
function groupsOf(secret: Secret): string[] | undefined {
  const extra = secretText(secret, 'auth-extra-groups');
  const groups = extra === '' ? [] : extra.split(',');
  if (!groups.every((group) => groupPattern.test(group))) return undefined;
  return [...new Set([defaultGroup, ...groups])].sort();
}

/**
 * Checks bootstrap tokens (`abcdef.0123456789abcdef`), with which new nodes request a certificate.
 * Each token is stored as a Secret in kube-system.
 */
export class BootstrapTokenAuthenticator implements TokenAuthenticator {
  readonly #store: ObjectStore;
  readonly #nowMs: () => number;

  constructor(store: ObjectStore, nowMs: () => number) {
    this.#store = store;
    this.#nowMs = nowMs;
  }

  async authenticateToken(token: string): Promise<User | undefined> {
    const [, id = '', given = ''] = tokenPattern.exec(token) ?? [];
    if (id === '') return undefined;
    const secret = (await this.#store.get('', 'secrets', bootstrapTokenNamespace, `bootstrap-token-${id}`)) as
      | Secret
      | undefined;
    if (secret === undefined || secret.metadata?.deletionTimestamp !== undefined) return undefined;
    if (secret.type !== bootstrapTokenType || !same(secretText(secret, 'token-secret'), given)) return undefined;
    if (secretText(secret, 'token-id') !== id || remainingMs(secret, this.#nowMs()) === 0) return undefined;
    if (secretText(secret, 'usage-bootstrap-authentication') !== 'true') return undefined;
    const groups = groupsOf(secret);
    return groups && { name: `system:bootstrap:${id}`, groups };
  }
}
