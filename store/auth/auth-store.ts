import { intervalOf, KeyIntervals } from '../mvcc/key-intervals.ts';
import { sameBytes } from '../mvcc/key-name.ts';
import { AuthError, permissionType, root, type AuthInfo, type Permission, type Role, type User } from './types.ts';

/** `value` is undefined after a deletion */
export type AuthChange =
  | { readonly kind: 'user'; readonly name: string; readonly value: User | undefined }
  | { readonly kind: 'role'; readonly name: string; readonly value: Role | undefined }
  | { readonly kind: 'meta'; readonly value: AuthMeta };

export interface AuthMeta {
  readonly enabled: boolean;
  readonly revision: number;
}

/** The unions of a user's permitted key ranges. For example, a user with [a,d) and [d,f) may read [a,f). */
interface UserRanges {
  readonly read: KeyIntervals;
  readonly write: KeyIntervals;
}

const noBytes = new Uint8Array(0);
/** the permission that is reported for the role `root`, although that role needs no permissions */
const rootPermission: Permission = {
  permType: permissionType.readWrite,
  key: noBytes,
  rangeEnd: new Uint8Array(1),
};

/** Compares by UTF-8 bytes, as etcd does. JavaScript's default order uses UTF-16 units. */
const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));
const sortedNames = (names: Iterable<string>): string[] => [...names].sort(byBytes);
const isAdmin = ({ roles }: User): boolean => roles.includes(root);

function isRange({ key, rangeEnd }: Pick<Permission, 'key' | 'rangeEnd'>): boolean {
  if (key.length === 0) return false;
  if (rangeEnd.length === 0 || Buffer.compare(key, rangeEnd) < 0) return true;
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

/**
 * Users, roles and permissions. They are part of the replicated state, so all methods must be deterministic. Each
 * change of users or roles raises the auth revision, so that requests authenticated before the change can be detected.
 *
 * Mutating methods first run the same checks as etcd, in the same order. If a check fails, they throw an AuthError and
 * change nothing. https://etcd.io/docs/latest/learning/design-auth-v3/
 */
export class AuthStore {
  /** true if requests need authentication */
  enabled = false;
  #revision = 1;
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  /** a cache of each user's permitted key ranges; every change clears it */
  readonly #ranges = new Map<string, UserRanges>();
  #changes: AuthChange[] = [];

  /** 1 before the first change */
  get revision(): number {
    return this.#revision;
  }

  get users(): ReadonlyMap<string, User> {
    return this.#users;
  }

  get roles(): ReadonlyMap<string, Role> {
    return this.#roles;
  }

  /** Restores a user, a role or the metadata from storage. */
  load(change: AuthChange): void {
    this.#ranges.clear();
    if (change.kind === 'meta') {
      this.enabled = change.value.enabled;
      this.#revision = change.value.revision;
    } else if (change.kind === 'user') {
      if (change.value !== undefined) this.#users.set(change.name, change.value);
    } else if (change.value !== undefined) this.#roles.set(change.name, change.value);
  }

  /** Returns the changes since the last call. The caller must persist them. */
  takeChanges(): readonly AuthChange[] {
    const changes = this.#changes;
    this.#changes = [];
    return changes;
  }

  enable(): void {
    if (this.enabled) return;
    const user = this.#users.get(root);
    if (user === undefined) throw new AuthError('root-user-not-exist');
    if (!isAdmin(user)) throw new AuthError('root-role-not-exist');
    this.enabled = true;
    this.#record({ kind: 'meta', value: { enabled: true, revision: this.#revision } });
  }

  disable(): void {
    if (!this.enabled) return;
    this.enabled = false;
    this.#commit();
  }

  /** Adds a user. `password` returns the password hash, and may throw. It is not called if `noPassword` is set. */
  userAdd({ name, password, noPassword }: { name: string; password: () => Uint8Array; noPassword: boolean }): void {
    if (name === '') throw new AuthError('user-empty');
    if (this.#users.has(name)) throw new AuthError('user-exists');
    this.#putUser({ name, password: noPassword ? noBytes : password(), noPassword, roles: [] });
    this.#commit();
  }

  userDelete(name: string): void {
    if (this.enabled && name === root) throw new AuthError('invalid-auth-management');
    this.#user(name);
    this.#users.delete(name);
    this.#record({ kind: 'user', name, value: undefined });
    this.#commit();
  }

  userChangePassword(name: string, password: () => Uint8Array): void {
    const user = this.#user(name);
    this.#putUser({ ...user, password: user.noPassword ? noBytes : password() });
    this.#commit();
  }

  userGrantRole(name: string, role: string): void {
    const user = this.#user(name);
    if (role !== root) this.#role(role);
    if (user.roles.includes(role)) return;
    this.#putUser({ ...user, roles: sortedNames([...user.roles, role]) });
    this.#commit();
  }

  userRevokeRole(name: string, role: string): void {
    if (this.enabled && name === root && role === root) throw new AuthError('invalid-auth-management');
    const user = this.#user(name);
    if (!user.roles.includes(role)) throw new AuthError('role-not-granted');
    this.#putUser({ ...user, roles: user.roles.filter((other) => other !== role) });
    this.#commit();
  }

  userRoles(name: string): readonly string[] {
    return this.#user(name).roles;
  }

  userList(): string[] {
    return sortedNames(this.#users.keys());
  }

  roleAdd(name: string): void {
    if (name === '') throw new AuthError('role-empty');
    if (this.#roles.has(name)) throw new AuthError('role-exists');
    this.#putRole({ name, permissions: [] });
    this.#commit();
  }

  roleDelete(name: string): void {
    if (this.enabled && name === root) throw new AuthError('invalid-auth-management');
    this.#role(name);
    this.#roles.delete(name);
    this.#record({ kind: 'role', name, value: undefined });
    for (const user of this.#users.values()) {
      if (user.roles.includes(name)) this.#putUser({ ...user, roles: user.roles.filter((other) => other !== name) });
    }
    this.#commit();
  }

  rolePermissions(name: string): readonly Permission[] {
    const { permissions } = this.#role(name);
    return name === root ? [rootPermission] : permissions;
  }

  roleList(): string[] {
    return sortedNames(this.#roles.keys());
  }

  roleGrantPermission(name: string, permission: Permission | undefined): void {
    if (permission === undefined) throw new AuthError('permission-not-given');
    if (!isRange(permission)) throw new AuthError('invalid-auth-management');
    const { permissions } = this.#role(name);
    const others = permissions.filter((other) => !sameRange(other, permission));
    const { permType, key, rangeEnd } = permission;
    const granted = { permType, key: key.slice(), rangeEnd: rangeEnd.slice() };
    this.#putRole({ name, permissions: [...others, granted].sort((a, b) => Buffer.compare(a.key, b.key)) });
    this.#commit();
  }

  roleRevokePermission(name: string, range: Pick<Permission, 'key' | 'rangeEnd'>): void {
    const { permissions } = this.#role(name);
    const left = permissions.filter((permission) => !sameRange(permission, range));
    if (left.length === permissions.length) throw new AuthError('permission-not-granted');
    this.#putRole({ name, permissions: left });
    this.#commit();
  }

  /** Returns the user to authenticate. Throws if authentication is off or the user does not exist. */
  candidate(name: string): User {
    if (!this.enabled) throw new AuthError('auth-not-enabled');
    const user = this.#users.get(name);
    if (user === undefined) throw new AuthError('auth-failed');
    return user;
  }

  checkAdmin({ user: name }: AuthInfo): void {
    if (!this.enabled) return;
    if (name === '') throw new AuthError('user-empty');
    if (!isAdmin(this.#user(name))) throw new AuthError('permission-denied');
  }

  /** Throws unless the user may read or write the key, or all of [key, rangeEnd). */
  checkRange(who: AuthInfo, use: 'read' | 'write', key: Uint8Array, rangeEnd?: Uint8Array): void {
    if (!this.enabled) return;
    if (who.revision === 0) throw new AuthError('user-empty');
    if (who.revision < this.#revision) throw new AuthError('auth-old-revision');
    const user = this.#users.get(who.user);
    if (user === undefined) throw new AuthError('permission-denied');
    if (isAdmin(user)) return;
    if (!this.#rangesOf(user)[use].covers(intervalOf(key, rangeEnd))) throw new AuthError('permission-denied');
  }

  #rangesOf(user: User): UserRanges {
    let found = this.#ranges.get(user.name);
    if (found === undefined) {
      const all = user.roles.flatMap((role) => this.#roles.get(role)?.permissions ?? []);
      const of = (type: number): KeyIntervals =>
        new KeyIntervals(
          all
            .filter(({ permType }) => permType === type || permType === permissionType.readWrite)
            .map(({ key, rangeEnd }) => intervalOf(key, rangeEnd)),
        );
      found = { read: of(permissionType.read), write: of(permissionType.write) };
      this.#ranges.set(user.name, found);
    }
    return found;
  }

  #user(name: string): User {
    const user = this.#users.get(name);
    if (user === undefined) throw new AuthError('user-not-found');
    return user;
  }

  #role(name: string): Role {
    const role = this.#roles.get(name);
    if (role === undefined) throw new AuthError('role-not-found');
    return role;
  }

  #putUser(user: User): void {
    this.#users.set(user.name, user);
    this.#record({ kind: 'user', name: user.name, value: user });
  }

  #putRole(role: Role): void {
    this.#roles.set(role.name, role);
    this.#record({ kind: 'role', name: role.name, value: role });
  }

  #record(change: AuthChange): void {
    this.#changes.push(change);
  }

  #commit(): void {
    this.#revision++;
    this.#ranges.clear();
    this.#record({ kind: 'meta', value: { enabled: this.enabled, revision: this.#revision } });
  }
}

const sameRange = (a: Pick<Permission, 'key' | 'rangeEnd'>, b: Pick<Permission, 'key' | 'rangeEnd'>): boolean =>
  sameBytes(a.key, b.key) && sameBytes(a.rangeEnd, b.rangeEnd);
