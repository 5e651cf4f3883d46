import { existsSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { execute, startCluster, type LocalCluster, type Outcome } from '../../testing/local-cluster.ts';
import { etcdctlWith } from '../testing/etcdctl.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const program = '/usr/bin/etcdctl';

/** How etcdctl reaches the cluster's store: its client port, the CA, and its own client certificate. */
function connection(cluster: LocalCluster): Record<string, string> {
  return {
    ETCDCTL_ENDPOINTS: `https://127.0.0.1:${cluster.port + 11}`,
    ETCDCTL_CACERT: join(cluster.dataDir, 'pki', 'etcd-ca.crt'),
    ETCDCTL_CERT: join(cluster.dataDir, 'pki', 'apiserver-etcd-client.crt'),
    ETCDCTL_KEY: join(cluster.dataDir, 'pki', 'apiserver-etcd-client.key'),
  };
}

const skip = !existsSync(program) && 'etcdctl is not installed';

void t.test("etcdctl on a cluster's store, over mutual TLS", { skip }, async (t) => {
  const cluster = await startCluster({ replicas: 1, nodes: 0 });
  t.teardown(() => cluster.destroy());
  const env = connection(cluster);
  const { run, ok: etcdctl, start } = etcdctlWith(program, env);
  const revisionOf = async (key: string): Promise<number> => {
    const answer = JSON.parse(await etcdctl('get', key, '-w', 'json')) as { header: { revision: number } };
    return answer.header.revision;
  };

  await t.test('put, get, get of a prefix at a revision, del', async (t) => {
    t.equal(await etcdctl('put', 'k/a', '1'), 'OK');
    const before = await revisionOf('k/a');
    t.equal(await etcdctl('put', 'k/b', '2'), 'OK');
    t.equal(await etcdctl('put', 'k/a', '3', '--prev-kv'), 'OK\nk/a\n1');
    t.equal(await etcdctl('get', '--prefix', 'k/'), 'k/a\n3\nk/b\n2');
    t.equal(await etcdctl('get', '--prefix', 'k/', `--rev=${before}`), 'k/a\n1', 'an old revision is still readable');
    t.equal(await etcdctl('get', 'k/a', 'k/z', '--keys-only', '--order=DESCEND', '--limit=1'), 'k/b');
    t.equal(await etcdctl('get', '--prefix', 'k/', '--print-value-only', '--consistency=s'), '3\n2');
    t.equal(await etcdctl('del', 'k/b', '--prev-kv'), '1\nk/b\n2');
    t.equal(await etcdctl('del', 'k/b'), '0');
    t.equal(await etcdctl('get', 'k/b'), '');
  });

  await t.test('txn takes the branch that its comparisons choose', async (t) => {
    const take = (comparison: string): Promise<Outcome> =>
      run(['txn'], `${comparison}\n\nput t/yes "1"\nget k/a\n\nput t/no "1"\n\n`);
    t.match(await take('value("k/a") = "3"'), { code: 0, stdout: /^SUCCESS\n\nOK\n\nk\/a\n3/ });
    t.match(await take('mod("k/a") < "1"'), { code: 0, stdout: /^FAILURE\n\nOK/ });
    t.match(await take('create("nothere") = "0"'), { code: 0, stdout: /^SUCCESS/ });
    t.equal(await etcdctl('get', '--prefix', 't/', '--keys-only'), 't/no\n\nt/yes');
  });

  await t.test('watch streams new events, and replays past events from a given revision', async (t) => {
    const watching = start(['watch', '--prefix', 'w/', '--prev-kv']);
    // etcdctl prints nothing when the watch is ready, so wait for its first event
    await eventually('the watch has begun', async () => {
      await etcdctl('put', 'w/begin', 'x');
      return watching.lines().includes('w/begin');
    });
    const since = await revisionOf('w/begin');
    await etcdctl('put', 'w/a', '1');
    await etcdctl('put', 'w/a', '2');
    await etcdctl('del', 'w/a');
    const changes = / PUT w\/a 1 PUT w\/a 1 w\/a 2 DELETE w\/a 2 w\/a$/;
    await eventually('all events arrive in order', () => changes.test(watching.lines().join(' ')));
    await watching.exit('SIGINT');
    const again = start(['watch', 'w/a', `--rev=${since + 1}`]);
    await eventually('past events are replayed', () => again.lines().length >= 8);
    await again.exit('SIGINT');
    t.strictSame(again.lines(), ['PUT', 'w/a', '1', 'PUT', 'w/a', '2', 'DELETE', 'w/a']);
  });

  await t.test('lease grant, timetolive, keep-alive, revoke and expiry', async (t) => {
    const grant = async (seconds: string): Promise<string> => {
      const said = await etcdctl('lease', 'grant', seconds);
      t.match(said, new RegExp(`^lease [0-9a-f]{16} granted with TTL\\(${seconds}s\\)$`));
      return said.split(' ')[1] ?? '';
    };
    const id = await grant('100');
    await etcdctl('put', 'l/a', '1', `--lease=${id}`);
    t.match(
      await etcdctl('lease', 'timetolive', id, '--keys'),
      /granted with TTL\(100s\), remaining\(\d+s\), attached keys\(\[l\/a\]\)/,
    );
    t.match(await etcdctl('lease', 'list'), id);
    t.equal(await etcdctl('lease', 'keep-alive', id, '--once'), `lease ${id} keepalived with TTL(100)`);
    t.equal(await etcdctl('lease', 'revoke', id), `lease ${id} revoked`);
    t.equal(await etcdctl('get', 'l/a'), '', 'revoking the lease deletes its key');
    t.match(await run(['lease', 'revoke', id]), { code: 1, stderr: /etcdserver: requested lease not found/ });

    const short = await grant('6');
    await etcdctl('put', 'l/b', '1', `--lease=${short}`);
    const keeping = start(['lease', 'keep-alive', short]);
    // etcdctl renews and prints a line every third of the TTL, so five lines take longer than the TTL
    await eventually('the lease outlives its TTL', () => keeping.lines().length >= 5);
    t.equal(await etcdctl('get', 'l/b', '--print-value-only'), '1');
    await keeping.exit('SIGINT');
    await eventually('the lease expires', async () => (await etcdctl('get', 'l/b')) === '');
  });

  await t.test('compaction removes old revisions and keeps current values', async (t) => {
    await etcdctl('put', 'c', '1');
    const revision = await revisionOf('c');
    await etcdctl('put', 'c', '2');
    t.equal(await etcdctl('compaction', String(revision + 1)), `compacted revision ${revision + 1}`);
    t.match(await run(['get', 'c', `--rev=${revision}`]), {
      code: 1,
      stderr: /etcdserver: mvcc: required revision has been compacted/,
    });
    t.match(await run(['compaction', String(revision)]), { code: 1, stderr: /required revision has been compacted/ });
    t.match(await run(['get', 'c', '--rev=999999999']), { code: 1, stderr: /required revision is a future revision/ });
    t.equal(await etcdctl('get', 'c'), 'c\n2');
  });

  await t.test('member list, endpoint status and health', async (t) => {
    const member = /^[0-9a-f]{1,16}, started, replica-1, https:\/\/127.0.0.1:\d+, https:\/\/127.0.0.1:\d+, false$/;
    t.match(await etcdctl('member', 'list'), member);
    const { stdout, stderr } = await run(['endpoint', 'health']);
    t.match(`${stdout}${stderr}`, /is healthy: successfully committed proposal/);
    t.match(await etcdctl('endpoint', 'status', '--cluster', '-w', 'table'), /ENDPOINT .*\n[^]*3\.\d+\.\d+/);
    t.match(await etcdctl('endpoint', 'hashkv', '--cluster'), /^https:.*, \d+$/);
  });

  await t.test("clients without a certificate of the cluster's CA are refused", async (t) => {
    const { ETCDCTL_CERT: _, ETCDCTL_KEY: __, ...bare } = env;
    const anonymous = await execute(program, ['get', 'k/a', '--dial-timeout=1s', '--command-timeout=2s'], {
      env: bare,
    });
    t.not(anonymous.code, 0);
    const wrong = {
      ...env,
      ETCDCTL_CERT: join(cluster.dataDir, 'pki', 'admin.crt'),
      ETCDCTL_KEY: join(cluster.dataDir, 'pki', 'admin.key'),
    };
    const admin = await execute(program, ['get', 'k/a', '--dial-timeout=1s', '--command-timeout=2s'], { env: wrong });
    t.not(admin.code, 0, 'the Kubernetes admin certificate gives no access to the store');
  });

  await t.test("authentication on a cluster's store: the API server is identified by its certificate", async (t) => {
    const server = 'kube-apiserver-etcd-client';
    await etcdctl('user', 'add', 'root:pw');
    await etcdctl('user', 'add', server, '--no-password');
    for (const user of ['root', server]) await etcdctl('user', 'grant-role', user, 'root');
    t.equal(await etcdctl('auth', 'enable'), 'Authentication Enabled');
    await cluster.kubectl(['create', 'configmap', 'secured', '--from-literal=a=b']);
    t.match(await cluster.kubectl(['get', 'configmap', 'secured', '-o', 'name']), /^configmap\/secured$/m);
    const replica = {
      ...env,
      ETCDCTL_CERT: join(cluster.dataDir, 'pki', 'replica-1-etcd.crt'),
      ETCDCTL_KEY: join(cluster.dataDir, 'pki', 'replica-1-etcd.key'),
    };
    // `auth enable` takes a moment to reach every member
    const isRefused = async (): Promise<boolean> =>
      (await execute(program, ['get', 'k/a'], { env: replica })).stderr.includes('etcdserver: permission denied');
    await eventually('a certificate with no etcd user is denied', isRefused);
    await cluster.until('all are healthy', ({ replicas }) => replicas.every(({ health }) => health === 'healthy'));
    t.equal(await etcdctl('auth', 'disable'), 'Authentication Disabled');
    await eventually(
      'access is unrestricted again',
      async () => (await execute(program, ['get', 'k/a'], { env: replica })).code === 0,
    );
  });

  await t.test('the API server stores objects under the same keys as kube-apiserver', async (t) => {
    t.match(await etcdctl('get', '--prefix', '/registry/', '--keys-only'), /^\/registry\/namespaces\/default$/m);
    t.match(await etcdctl('get', '/registry/namespaces/default', '--print-value-only'), /default/);
  });
});
