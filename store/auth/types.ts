/** Users and roles of a store. Shapes follow etcd's authpb (wire/proto/etcd-auth-types.ts). */

export const permissionType = { read: 0, write: 1, readWrite: 2 } as const;

export interface Permission {
  readonly permType: number;
  readonly key: Uint8Array;
  /** the end of the range [key, rangeEnd). Empty means only `key`; a single zero byte means all keys from `key` on */
  readonly rangeEnd: Uint8Array;
}

export interface Role {
  readonly name: string;
  /** sorted by key */
  readonly permissions: readonly Permission[];
}

export interface User {
  readonly name: string;
  /** the bcrypt hash of the password; if it is empty, no password is accepted */
  readonly password: Uint8Array;
  /** can authenticate only with a client certificate */
  readonly noPassword: boolean;
  /** role names, sorted in byte order */
  readonly roles: readonly string[];
}

/** The user who sent a request. */
export interface AuthInfo {
  /** '' without authentication */
  readonly user: string;
  /** the auth store's revision when the user authenticated; 0 without authentication */
  readonly revision: number;
}
export const nobody: AuthInfo = { user: '', revision: 0 };

/** The name of the user and of the role that may do everything. Authentication cannot be enabled without them. */
export const root = 'root';

/** names from store/etcd/state-machine/errors.ts */
export type AuthErrorKind =
  | 'root-user-not-exist'
  | 'root-role-not-exist'
  | 'user-exists'
  | 'user-empty'
  | 'user-not-found'
  | 'role-exists'
  | 'role-empty'
  | 'role-not-found'
  | 'role-not-granted'
  | 'permission-not-given'
  | 'permission-not-granted'
  | 'permission-denied'
  | 'auth-failed'
  | 'auth-not-enabled'
  | 'auth-old-revision'
  | 'invalid-auth-token'
  | 'invalid-auth-management'
  | 'no-password-user';

/** Thrown when the auth store refuses a request. The request has changed nothing. */
export class AuthError extends Error {
  override name = 'AuthError';
  readonly kind: AuthErrorKind;
  constructor(kind: AuthErrorKind) {
    super(kind);
    this.kind = kind;
  }
}
