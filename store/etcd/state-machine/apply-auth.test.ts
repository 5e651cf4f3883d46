import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { MemoryBackend } from '../../backend/memory-backend.ts';
import { keyBytes } from '../../mvcc/key-name.ts';
import { type LooseCommand, commandCodec, entryCodec } from './command.ts';
import { toGrpcError } from './errors.ts';
import { type StateMachineListener, type Outcome, noListener } from './state-machine-listener.ts';
import { StoreStateMachine } from './store-state-machine.ts';
import type { AuthEvent } from './apply-context.ts';
import { authHash } from './auth-records.ts';

const b = keyBytes;
const noBytes = new Uint8Array(0);
const old = 'etcdserver: revision of auth store is old';
const denied = 'etcdserver: permission denied';
const hashedPassword = Buffer.from('$2b$04$hash').toString('base64');

async function open(backend = new MemoryBackend()) {
  const outcomes: Outcome[] = [];
  const events: AuthEvent[] = [];
  const listener: StateMachineListener = {
    ...noListener,
    applied: (_session, _entry, list) => void outcomes.push(...list),
    auth: (event) => void events.push(event),
  };
  const stateMachine = await StoreStateMachine.open({
    backend,
    listener,
    clock: systemClock,
    log: silentLog,
    initialMembers: new Map(),
  });
  let index = stateMachine.state.appliedIndex;
  /** Applies a command as `user`. Returns 'done', or the error message for the client. */
  const apply = (command: LooseCommand, user = '', authRevision = stateMachine.state.auth.revision): string => {
    const signed = user === '' ? command : { ...command, user, authRevision };
    const commands = [commandCodec.encode(signed)];
    index++;
    outcomes.length = 0;
    void stateMachine.apply([{ index, term: 1, data: entryCodec.encode({ session: 5n, sequence: index, commands }) }]);
    const outcome = outcomes[0]!;
    return 'error' in outcome ? (toGrpcError(outcome.error) as Error).message : 'done';
  };
  return { stateMachine, backend, events, apply, index: () => index };
}
type Opened = Awaited<ReturnType<typeof open>>;

/** Adds the users root, cert (no password) and u (may read and write key k, and read key r), and enables auth. */
function populate({ apply }: Opened): void {
  const commands: LooseCommand[] = [
    { auth: { userAdd: { name: 'root', hashedPassword } } },
    { auth: { userGrantRole: { user: 'root', role: 'root' } } },
    { auth: { userAdd: { name: 'u', hashedPassword } } },
    { auth: { userAdd: { name: 'cert', options: { noPassword: true } } } },
    { auth: { roleAdd: { name: 'role' } } },
    { auth: { roleGrantPermission: { name: 'role', perm: { permType: 2, key: b('k'), rangeEnd: noBytes } } } },
    { auth: { roleGrantPermission: { name: 'role', perm: { permType: 0, key: b('r'), rangeEnd: noBytes } } } },
    { auth: { userGrantRole: { user: 'u', role: 'role' } } },
    { auth: { enable: {} } },
  ];
  for (const command of commands) if (apply(command) !== 'done') throw new Error(JSON.stringify(command));
}
const put = (key: string, lease = 0n): LooseCommand => ({ put: { key: b(key), value: b('v'), lease } });

void t.test('revoking a permission also affects a command that is in flight', async (t) => {
  const opened = await open();
  const { stateMachine, apply } = opened;
  populate(opened);
  const { revision } = stateMachine.state.auth;
  t.equal(apply(put('k'), 'u', revision), 'done');
  t.equal(apply({ auth: { userRevokeRole: { name: 'u', role: 'role' } } }, 'root'), 'done');
  t.equal(apply(put('k'), 'u', revision), old, 'an old auth revision is rejected');
  t.equal(apply(put('k'), 'u'), denied, 'the retry is denied');
  t.equal(apply({ auth: { userGrantRole: { user: 'u', role: 'role' } } }, 'root'), 'done');
  t.equal(apply({ txn: { success: [{ requestTxn: { success: [{ requestPut: { key: b('x') } }] } }] } }, 'u'), denied);
  t.equal(apply({ txn: { compare: [{ key: b('x') }], success: [] } }, 'u'), denied);
  t.equal(apply({ deleteRange: { key: b('k'), rangeEnd: b('l') } }, 'u'), denied);
  t.equal(apply({ auth: { userDelete: { name: 'u' } } }, 'root'), 'done');
  t.equal(apply(put('k'), 'u'), denied, 'a deleted user');
  t.equal(apply(put('k')), 'etcdserver: user name is empty', 'a command proposed before auth was enabled is refused');
  t.equal(stateMachine.state.mvcc.revision, 2);
  await stateMachine.stop();
});

void t.test('admin commands, compactions and alarms need the root role at the time they are applied', async (t) => {
  const opened = await open();
  const { stateMachine, apply } = opened;
  populate(opened);
  const commands: LooseCommand[] = [
    { auth: { disable: {} } },
    { auth: { userAdd: { name: 'x', hashedPassword } } },
    { auth: { userChangePassword: { name: 'root', hashedPassword } } },
    { auth: { roleGrantPermission: { name: 'role', perm: { permType: 2, key: b('x') } } } },
    { compact: { revision: 1 } },
    { alarm: { action: 1, memberID: 1n, alarm: 1 } },
  ];
  for (const command of commands) t.equal(apply(command, 'u'), denied, JSON.stringify(Object.keys(command)));
  t.equal(apply({ auth: { disable: {} } }), 'etcdserver: user name is empty');
  t.equal(apply({ alarm: { action: 1, memberID: 1n, alarm: 1 } }), 'done', 'a member raises NOSPACE without a user');
  t.ok(stateMachine.state.auth.enabled);
  await stateMachine.stop();
});

void t.test('only users who may write all keys of a lease may use, renew or revoke it', async (t) => {
  const opened = await open();
  const { stateMachine, apply } = opened;
  populate(opened);
  t.equal(apply({ leaseGrant: { ID: 7n, TTL: 60 } }, 'u'), 'done');
  t.equal(apply(put('k', 7n), 'u'), 'done');
  t.equal(apply({ leaseRenew: { id: 7n } }, 'u'), 'done');
  t.equal(apply(put('x', 7n), 'root'), 'done');
  t.equal(apply(put('k', 7n), 'u'), denied);
  t.equal(apply({ leaseRenew: { id: 7n } }, 'u'), denied);
  t.equal(apply({ leaseRevoke: { id: 7n } }, 'u'), denied);
  t.ok(stateMachine.state.mvcc.leases.has(7n));
  t.equal(apply({ leaseRevoke: { id: 7n, expiry: { term: 1, renewals: 1 } } }), 'done');
  t.notOk(stateMachine.state.mvcc.leases.has(7n));
  await stateMachine.stop();
});

void t.test('authentication succeeds only if the auth revision is unchanged since the password check', async (t) => {
  const opened = await open();
  const { stateMachine, apply, events, index } = opened;
  populate(opened);
  const { revision } = stateMachine.state.auth;
  const authenticate = (name: string, checkedRevision = stateMachine.state.auth.revision): string =>
    apply({ auth: { authenticate: { name, token: 'abc', checkedRevision } } });
  events.length = 0;
  t.equal(authenticate('u'), 'done');
  t.strictSame(events, [{ kind: 'token', user: 'u', token: `abc.${index()}` }]);
  events.length = 0;
  t.equal(apply({ auth: { userChangePassword: { name: 'u', hashedPassword } } }, 'root'), 'done');
  t.strictSame(events, [{ kind: 'forget', user: 'u' }]);
  t.equal(authenticate('u', revision), old);
  t.equal(authenticate('x'), 'etcdserver: authentication failed, invalid user ID or password');
  t.equal(authenticate('cert'), 'etcdserver: authentication failed, invalid user ID or password');
  t.equal(apply({ auth: { disable: {} } }, 'root'), 'done');
  t.equal(authenticate('u'), 'etcdserver: authentication is not enabled');
  t.strictSame(events, [{ kind: 'forget', user: 'u' }, { kind: 'disabled' }], 'no further token is issued');
  await stateMachine.stop();
});

void t.test('a malformed password hash is refused, and changes nothing', async (t) => {
  const { stateMachine, apply } = await open();
  const refused = 'auth: authentication failed, password was given for no password user';
  t.equal(apply({ auth: { userAdd: { name: 'x', hashedPassword: 'not base64!' } } }), refused);
  t.equal(apply({ auth: { userAdd: { name: 'x', hashedPassword } } }), 'done');
  t.equal(apply({ auth: { userAdd: { name: 'x', hashedPassword: '!' } } }), 'etcdserver: user name already exists');
  t.equal(apply({ auth: { userChangePassword: { name: 'x', hashedPassword: '!' } } }), refused);
  t.equal(
    apply({ auth: { userChangePassword: { name: 'x', hashedPassword: '' } } }),
    'done',
    'as in etcd: an empty hash is accepted, and no password matches it',
  );
  t.strictSame(stateMachine.state.auth.users.get('x')?.password, noBytes);
  await stateMachine.stop();
});

void t.test('users and roles survive a restart and a snapshot', async (t) => {
  const opened = await open();
  const { stateMachine, backend, apply } = opened;
  populate(opened);
  apply({ auth: { roleAdd: { name: 'gone' } } }, 'root');
  apply({ auth: { roleDelete: { role: 'gone' } } }, 'root');
  const hash = authHash(stateMachine.state.auth);
  const { index, chunks } = await stateMachine.openSnapshot();
  const other = await open();
  other.apply({ auth: { userAdd: { name: 'stranger', hashedPassword } } });
  await other.stateMachine.restore({ index, term: 1, confState: {} as never }, chunks);
  t.equal(authHash(other.stateMachine.state.auth), hash);
  await stateMachine.stop();
  const again = await open(backend);
  t.equal(authHash(again.stateMachine.state.auth), hash);
  t.strictSame(again.stateMachine.state.auth.users, other.stateMachine.state.auth.users);
  t.strictSame(again.stateMachine.state.auth.users.get('cert')?.noPassword, true);
  t.equal(again.apply(put('x'), 'u'), denied);
  t.equal(again.apply(put('k'), 'u'), 'done');
  await again.stateMachine.stop();
  await other.stateMachine.stop();
});

void t.test('two state machines that apply the same entries store the same bytes', async (t) => {
  const one = await open();
  const two = await open();
  for (const opened of [one, two]) {
    populate(opened);
    for (let i = 0; i < 50; i++) {
      opened.apply({ auth: { userAdd: { name: `n${i % 7}`, hashedPassword } } }, 'root');
      opened.apply({ auth: { userGrantRole: { user: `n${i % 5}`, role: 'role' } } }, 'root');
      opened.apply({ auth: { userDelete: { name: `n${(i * 3) % 7}` } } }, i % 4 === 0 ? 'u' : 'root');
      opened.apply(put(i % 2 === 0 ? 'k' : 'x'), `n${i % 7}`);
    }
    await opened.stateMachine.sync();
  }
  const dump = async ({ backend }: Opened): Promise<string[]> => {
    const found: string[] = [];
    for await (const batch of backend.entries()) {
      for (const { key, value } of batch)
        found.push(`${Buffer.from(key).toString('latin1')}=${Buffer.from(value).toString('hex')}`);
    }
    return found;
  };
  const records = await dump(one);
  t.strictSame(records, await dump(two));
  t.ok(records.some((record) => record.startsWith('un')));
  await one.stateMachine.stop();
  await two.stateMachine.stop();
});
