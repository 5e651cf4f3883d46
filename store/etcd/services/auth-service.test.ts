import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import bcrypt from 'bcrypt';
import t from 'tap';
import type {
  AuthRoleGetResponse,
  AuthStatusResponse,
  AuthUserListResponse,
} from '../../../wire/proto/etcd-auth-types.ts';
import type { RangeResponse } from '../../../wire/proto/etcd-types.ts';
import { silentLog, type Log } from '../../../base/log.ts';
import { forceNewCluster } from '../member/member.ts';
import { bytes, text } from '../testing/test-client.ts';
import { eventually } from '../../../testing/eventually.ts';
import { refusal, start } from '../testing/test-membership.ts';
import { addUser, enableAuth, prefixOf, tokenOf } from '../testing/test-auth.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow
const auth = { bcryptCost: 4 };
const failed = '3 etcdserver: authentication failed, invalid user ID or password';
const denied = '7 etcdserver: permission denied';
const badToken = '16 etcdserver: invalid auth token';
const put = (key: string, more = {}) => ({ key: bytes(key), value: bytes('v'), ...more });

void t.test('tokens and permissions are valid on all members', async (t) => {
  const { cluster, client } = await start(t, 3, { auth });
  const root = await enableAuth(client(0));
  await cluster.settled(); // a member that has not yet enabled authentication ignores the token, as in etcd
  await addUser(client(1), 'u', 'mine/', 2, root);
  const u = await tokenOf(client(2), 'u', 'pw');
  for (const i of [0, 1, 2]) {
    await client(i).call('KV/Put', put('mine/a'), u);
    t.equal(await refusal(client(i).call('KV/Put', put('other'), u)), denied);
    const { kvs } = await client(i).call<RangeResponse>('KV/Range', prefixOf('mine/'), u);
    t.equal(kvs.length, 1);
    const all = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
    t.equal(await refusal(client(i).call('KV/Range', all, u)), denied);
    t.equal((await client(i).call<RangeResponse>('KV/Range', all, root)).kvs.length, 1);
    const bearer = { authorization: `Bearer ${u['token']}` };
    t.equal(await refusal(client(i).call('KV/Range', { key: bytes('mine/a') }, bearer)), 'accepted');
  }
  await client(0).call('Auth/UserRevokeRole', { name: 'u', role: 'u' }, root);
  for (const i of [0, 1, 2]) {
    t.equal(await refusal(client(i).call('KV/Range', { key: bytes('mine/a') }, u)), denied, 'revoked at once');
  }
  const described = await cluster.settled();
  t.equal(new Set(described.map((d) => `${d.hash} ${JSON.stringify(d.auth)}`)).size, 1);
  t.match(described[0], { auth: { enabled: true, revision: 8 } });
  await client(1).call('Auth/UserDelete', { name: 'u' }, root);
  for (const i of [0, 1, 2]) {
    await cluster.settled();
    t.equal(
      await refusal(client(i).call('KV/Range', { key: bytes('mine/a') }, u)),
      badToken,
      'the user’s token is invalidated too',
    );
  }
});

void t.test('only the current password is accepted', async (t) => {
  const { client } = await start(t, 1, { auth });
  const as = (name: string, password: string): Promise<string> =>
    refusal(client(0).call('Auth/Authenticate', { name, password }));
  t.equal(await as('root', 'rootpw'), '9 etcdserver: authentication is not enabled');
  t.equal(await refusal(client(0).call('Auth/AuthEnable', {})), '9 etcdserver: root user does not exist');
  await client(0).call('Auth/UserAdd', { name: 'root', password: 'rootpw' });
  t.equal(await refusal(client(0).call('Auth/AuthEnable', {})), '9 etcdserver: root user does not have root role');
  await client(0).call('Auth/UserDelete', { name: 'root' });
  const root = await enableAuth(client(0));
  await client(0).call('Auth/UserAdd', { name: 'cert', options: { noPassword: true } }, root);
  await client(0).call('Auth/UserAdd', { name: 'empty', password: '' }, root);
  t.equal(await as('root', 'rootpw'), 'accepted');
  t.equal(await as('root', 'guess'), failed);
  t.equal(await as('nobody', 'guess'), failed);
  t.equal(await as('', ''), failed);
  t.equal(await as('empty', ''), 'accepted', 'an empty password is valid');
  const none = '2 auth: authentication failed, password was given for no password user';
  t.equal(await as('cert', ''), none);
  await client(0).call('Auth/UserChangePassword', { name: 'cert', password: 'x' }, root);
  t.equal(await as('cert', 'x'), none, 'the user still has no password');
  const old = await tokenOf(client(0), 'empty', '');
  await client(0).call('Auth/UserChangePassword', { name: 'empty', password: 'new' }, root);
  t.equal(await as('empty', ''), failed);
  t.equal(await as('empty', 'new'), 'accepted');
  t.equal(await refusal(client(0).call('KV/Range', { key: bytes('k') }, old)), badToken);
  await client(0).call('Auth/UserChangePassword', { name: 'empty', password: '' }, root);
  t.equal(await as('empty', ''), failed, 'as in etcd: after a change to an empty password, no password matches');
  const long = { name: 'long', password: 'x'.repeat(73) };
  t.equal(await refusal(client(0).call('Auth/UserAdd', long, root)), '2 bcrypt: password length exceeds 72 bytes');
  const { users } = await client(0).call<AuthUserListResponse>('Auth/UserList', {}, root);
  t.strictSame(users, ['cert', 'empty', 'root']);
  t.match(await client(0).call<AuthStatusResponse>('Auth/AuthStatus', {}), { enabled: true, authRevision: 10 });
});

void t.test('CVE-2021-28235: no password is written to the data directory in plain text', async (t) => {
  const { cluster, client } = await start(t, 1, { auth });
  const words = ['correct horse', 'battery staple', 'wrong guess'];
  await client(0).call('Auth/UserAdd', { name: 'root', password: words[0] });
  await client(0).call('Auth/UserGrantRole', { user: 'root', role: 'root' });
  await client(0).call('Auth/AuthEnable', {});
  const root = await tokenOf(client(0), 'root', words[0]!);
  await refusal(client(0).call('Auth/Authenticate', { name: 'root', password: words[2] }));
  await client(0).call('Auth/UserChangePassword', { name: 'root', password: words[1] }, root);
  await cluster.stopMember(0);
  const { dataDir } = cluster.optionsOf(0);
  const files = (await readdir(dataDir, { recursive: true, withFileTypes: true })).filter((file) => file.isFile());
  const contents = await Promise.all(files.map((file) => readFile(join(file.parentPath, file.name), 'latin1')));
  t.ok(
    contents.some((content) => content.includes('root')),
    'the files contain the user’s name',
  );
  for (const word of words)
    t.notOk(
      contents.some((content) => content.includes(word)),
      word,
    );
});

void t.test('concurrent logins succeed while roles are being added', async (t) => {
  const { client } = await start(t, 3, { auth });
  const root = await enableAuth(client(0));
  await addUser(client(0), 'u', 'mine/', 2, root);
  const logins = Array.from({ length: 20 }, (_, i) => tokenOf(client(i % 3), 'u', 'pw'));
  for (let i = 0; i < 5; i++) await client(0).call('Auth/RoleAdd', { name: `r${i}` }, root);
  const tokens = await Promise.all(logins);
  t.equal(new Set(tokens.map(({ token }) => token)).size, 20);
  for (const [i, token] of tokens.entries()) {
    t.equal(await refusal(client((i + 1) % 3).call('KV/Range', { key: bytes('mine/a') }, token)), 'accepted');
  }
});

void t.test('a watch needs read permission to start, but continues after the permission is revoked', async (t) => {
  const { client, cluster } = await start(t, 1, { auth });
  const root = await enableAuth(client(0));
  await addUser(client(0), 'u', 'mine/', 0, root);
  const u = await tokenOf(client(0), 'u', 'pw');
  const watch = client(0).watch(u);
  t.teardown(() => watch.cancel());
  watch.send({ createRequest: prefixOf('min') });
  const cancelReason = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
  t.match(await watch.next(), { watchId: -1, created: true, canceled: true, cancelReason });
  watch.send({ createRequest: { ...prefixOf('mine/'), startRevision: -1 } });
  t.match(await watch.next(), { canceled: true, cancelReason: 'mvcc: required revision has been compacted' });
  watch.send({ createRequest: prefixOf('mine/') });
  t.match(await watch.next(), { watchId: 0, created: true, canceled: false });
  await client(0).call('Auth/UserRevokeRole', { name: 'u', role: 'u' }, root);
  await client(0).call('KV/Put', put('mine/a'), root);
  const { events } = await watch.next();
  t.equal(text(events[0]?.kv?.key), 'mine/a');
  watch.send({ createRequest: prefixOf('mine/') });
  t.match(await watch.next(), { canceled: true, cancelReason }, 'a new watch is refused after the revocation');
  t.equal(cluster.running[0]!.describe().watchers, 1);
});

void t.test('users and roles survive a snapshot and a restart of all members', async (t) => {
  const told: string[] = [];
  const log: Log = { ...silentLog, info: (_fields, message) => void told.push(message), child: () => log };
  const { cluster, client } = await start(t, 3, { auth, snapshotCount: 50, catchUpEntries: 10, log });
  const away = ((await cluster.leader()) + 1) % 3;
  const other = (away + 1) % 3;
  await client(other).call('Auth/UserAdd', { name: 'early', password: 'pw' });
  await cluster.settled();
  await cluster.stopMember(away);
  const root = await enableAuth(client(other));
  await addUser(client(other), 'u', 'mine/', 2, root);
  await client(other).call('Auth/UserDelete', { name: 'early' }, root);
  for (let i = 0; i < 150; i++) await client(other).call('KV/Put', put(`mine/${i % 10}`), root);
  await eventually('both logs are compacted', () =>
    cluster.running.every((member) => member.status().snapshotIndex > 100),
  );
  await cluster.startMember(away);
  await eventually('the snapshot is restored', () => told.includes('restored the store from a snapshot'));
  const described = await cluster.settled();
  t.equal(new Set(described.map((d) => d.auth.hash)).size, 1);
  const u = await tokenOf(client(away), 'u', 'pw');
  t.equal(await refusal(client(away).call('KV/Put', put('mine/x'), u)), 'accepted');
  t.equal(await refusal(client(away).call('KV/Put', put('x'), u)), denied);
  t.equal(await refusal(client(away).call('Auth/Authenticate', { name: 'early', password: 'pw' })), failed);

  const before = (await cluster.settled())[0]!.auth;
  await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
  await Promise.all([0, 1, 2].map((i) => cluster.startMember(i)));
  await cluster.leader();
  for (const { auth: after } of await cluster.settled()) t.strictSame(after, before);
  t.equal(await refusal(client(0).call('KV/Range', { key: bytes('mine/x') })), '3 etcdserver: user name is empty');
  const again = await tokenOf(client(0), 'u', 'pw');
  t.equal(await refusal(client(1).call('KV/Range', { key: bytes('mine/x') }, again)), 'accepted');
});

void t.test('a member keeps its users after forceNewCluster', async (t) => {
  const { cluster, client } = await start(t, 3, { auth });
  const root = await enableAuth(client(0));
  await addUser(client(0), 'u', 'mine/', 2, root);
  await client(0).call('Auth/RoleAdd', { name: 'root' }, root);
  const before = (await cluster.settled())[0]!.auth;
  await Promise.all([0, 1, 2].map((i) => cluster.stopMember(i)));
  await forceNewCluster(cluster.optionsOf(1).dataDir, silentLog);
  await cluster.startMember(1);
  await cluster.leader();
  t.strictSame(cluster.running[0]!.describe().auth, before);
  const u = await tokenOf(client(1), 'u', 'pw');
  t.equal(await refusal(client(1).call('KV/Put', put('mine/a'), u)), 'accepted');
  t.equal(await refusal(client(1).call('KV/Put', put('a'), u)), denied);
  const { perm } = await client(1).call<AuthRoleGetResponse>('Auth/RoleGet', { role: 'u' }, u);
  t.match(perm, [{ permType: 2, ...prefixOf('mine/') }]);
});

void t.test('a user can log in with a password hash from htpasswd', async (t) => {
  const { client } = await start(t, 1, { auth });
  const root = await enableAuth(client(0));
  const hashedPassword = btoa(`$2y${(await bcrypt.hash('pw', 4)).slice(3)}`);
  await client(0).call('Auth/UserAdd', { name: 'u', password: 'first' }, root);
  await client(0).call('Auth/UserChangePassword', { name: 'u', hashedPassword }, root);
  t.ok(await tokenOf(client(0), 'u', 'pw'));
});

void t.test('a keep-alive succeeds while other roles change', async (t) => {
  const { client } = await start(t, 1, { auth });
  const root = await enableAuth(client(0));
  await addUser(client(0), 'u', 'mine/', 2, root);
  const u = await tokenOf(client(0), 'u', 'pw');
  const { ID } = await client(0).call<{ ID: bigint }>('Lease/LeaseGrant', { TTL: 60 }, u);
  await client(0).call('KV/Put', put('mine/a', { lease: ID }), u);
  for (let i = 0; i < 10; i++) {
    const added = client(0).call('Auth/RoleAdd', { name: `r${i}` }, root);
    const answers = client(0).keepAliveStream(ID, u);
    const [answer] = await Promise.all([answers.next(), added]);
    answers.cancel();
    t.equal(answer.TTL, 60);
  }
});
