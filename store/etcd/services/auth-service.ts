import type { Method } from '../../../wire/grpc/server.ts';
import type {
  AuthenticateRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  NameRequest,
  RoleRequest,
} from '../../../wire/proto/etcd-auth-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import type { Access } from '../../auth/access.ts';
import { AuthError, type AuthInfo } from '../../auth/types.ts';
import { unary } from './service.ts';
import { type MemberContext, withHeader } from '../driver/member-context.ts';
import type { Authenticated } from '../state-machine/apply-auth.ts';
import type { AuthCommand } from '../state-machine/auth-command.ts';
import type { Caller } from '../auth/authorizer.ts';
import { propose } from './propose.ts';

/** The maximum number of attempts to authenticate. An attempt is repeated if users or roles change while it runs. */
const authenticateTriesMax = 16;

/** Returns the auth revision at which the password was checked. Throws if the password is wrong. */
async function checkPassword(context: MemberContext, { name, password }: AuthenticateRequest): Promise<number> {
  const { auth } = context.stateMachine.state;
  const user = auth.candidate(name);
  if (user.noPassword) throw new AuthError('no-password-user');
  const { revision } = auth;
  await context.auth.passwords.check(password, user.password);
  return revision;
}

/**
 * Checks the password on this member. The Raft log entry records only the result, which stays valid as long as users
 * and roles do not change.
 */
async function authenticate(context: MemberContext, request: AuthenticateRequest, peer: string): Promise<object> {
  await context.barrier.wait();
  const { tokens } = context.auth;
  const { name } = request;
  for (let tries = 1; ; tries++) {
    const checkedRevision = await checkPassword(context, request).catch((error: unknown) => {
      if (context.auth.enabled) context.log.warn({ name, peer }, 'authentication failed');
      throw error;
    });
    try {
      const command = { auth: { authenticate: { name, token: tokens.prefix(), checkedRevision } } };
      const applied = (await context.proposer.submit(command)) as Authenticated;
      return { ...applied, token: await tokens.issue(name, applied) };
    } catch (error) {
      const stale = error instanceof AuthError && error.kind === 'auth-old-revision';
      if (!stale || tries >= authenticateTriesMax) throw error;
    }
  }
}

/** Hashes a password with bcrypt. Checks the caller's permissions first, because hashing is expensive. */
async function hashed(context: MemberContext, call: Caller, password: string): Promise<string> {
  if (context.auth.enabled) {
    await context.barrier.wait();
    await context.auth.require('admin', call);
  }
  return Buffer.from(await context.auth.passwords.hash(password)).toString('base64');
}

/** Replaces the password by its hash before the request goes to the Raft log. */
async function withoutPassword(
  context: MemberContext,
  request: AuthUserAddRequest,
  call: Caller,
): Promise<AuthUserAddRequest> {
  const hashedPassword = request.options?.noPassword === true ? '' : await hashed(context, call, request.password);
  return { ...request, password: '', hashedPassword };
}

async function changedPassword(
  context: MemberContext,
  request: AuthUserChangePasswordRequest,
  call: Caller,
): Promise<AuthUserChangePasswordRequest> {
  const { password } = request;
  const hashedPassword = password === '' ? request.hashedPassword : await hashed(context, call, password);
  return { ...request, password: '', hashedPassword };
}

/** Runs `act` as a linearizable read, without a Raft log entry. If auth is enabled, `check` authorizes the caller. */
async function read(
  context: MemberContext,
  call: Caller,
  check: (access: Access, who: AuthInfo) => void,
  act: () => object,
): Promise<object> {
  await context.barrier.wait();
  return withHeader(context, context.auth.enabled ? await context.auth.ask(call, check, act) : act());
}

const admin = (access: Access): void => access.admin();
/** Users may read their own user and roles; reading any others needs the root role. */
const adminUnless = (access: Access, own: boolean): void => {
  if (!own) access.admin();
};

function readMethods(context: MemberContext): Method[] {
  const state = (): MemberContext['stateMachine']['state']['auth'] => context.stateMachine.state.auth;
  return [
    unary(context, '/etcdserverpb.Auth/AuthStatus', (_request, call) => {
      const status = (): object => ({ enabled: state().enabled, authRevision: state().revision });
      return read(context, call, () => {}, status);
    }),
    unary(context, '/etcdserverpb.Auth/UserGet', ({ name }: NameRequest, call) => {
      const check = (access: Access, { user }: AuthInfo): void => adminUnless(access, name === user);
      return read(context, call, check, () => ({ roles: state().userRoles(name) }));
    }),
    unary(context, '/etcdserverpb.Auth/UserList', (_request, call) =>
      read(context, call, admin, () => ({ users: state().userList() })),
    ),
    unary(context, '/etcdserverpb.Auth/RoleGet', ({ role }: RoleRequest, call) => {
      const check = (access: Access, { user }: AuthInfo): void =>
        adminUnless(access, state().users.get(user)?.roles.includes(role) === true);
      return read(context, call, check, () => ({ perm: state().rolePermissions(role) }));
    }),
    unary(context, '/etcdserverpb.Auth/RoleList', (_request, call) =>
      read(context, call, admin, () => ({ roles: state().roleList() })),
    ),
  ];
}

/** Logs a change of users or roles. Only the member that received the request logs it. */
function logChange({ log }: MemberContext, auth: Loose<AuthCommand>): void {
  for (const [change, request] of Object.entries(auth)) {
    const { name, user, role } = request as { name?: string; user?: string; role?: string };
    log.info({ change, name: name ?? user, role }, 'changed users or roles');
  }
}

export function authMethods(context: MemberContext): Method[] {
  const change = async (call: Caller, auth: Loose<AuthCommand>): Promise<object> => {
    const result = await propose(context, call, { auth });
    logChange(context, auth);
    return withHeader(context, result);
  };
  /** Defines a method whose request becomes the command's `field` as it is. */
  const proposing = (name: string, field: keyof AuthCommand): Method =>
    unary(context, `/etcdserverpb.Auth/${name}`, (request: object, call) => change(call, { [field]: request }));
  return [
    ...readMethods(context),
    unary(context, '/etcdserverpb.Auth/Authenticate', async (request: AuthenticateRequest, call) =>
      withHeader(context, await authenticate(context, request, call.peer)),
    ),
    proposing('AuthEnable', 'enable'),
    proposing('AuthDisable', 'disable'),
    unary(context, '/etcdserverpb.Auth/UserAdd', async (request: AuthUserAddRequest, call) =>
      change(call, { userAdd: await withoutPassword(context, request, call) }),
    ),
    proposing('UserDelete', 'userDelete'),
    unary(context, '/etcdserverpb.Auth/UserChangePassword', async (request: AuthUserChangePasswordRequest, call) =>
      change(call, { userChangePassword: await changedPassword(context, request, call) }),
    ),
    proposing('UserGrantRole', 'userGrantRole'),
    proposing('UserRevokeRole', 'userRevokeRole'),
    proposing('RoleAdd', 'roleAdd'),
    proposing('RoleDelete', 'roleDelete'),
    proposing('RoleGrantPermission', 'roleGrantPermission'),
    proposing('RoleRevokePermission', 'roleRevokePermission'),
  ];
}
