import { existsSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { freePortBlock, type Outcome } from '../../testing/local-cluster.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';
import { etcdctlWith } from '../testing/etcdctl.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const program = '/usr/bin/etcdctl';
const skip = !existsSync(program) && 'etcdctl is not installed';

void t.test('etcdctl adds, promotes and removes members as in its documentation', { skip }, async (t) => {
  const folder = temporaryFolder(t);
  const base = await freePortBlock(3);
  const client = (n: number): string => `127.0.0.1:${base + 10 * n}`;
  const peer = (n: number): string => `http://127.0.0.1:${base + 10 * n + 1}`;
  const member = (n: number, ...more: string[]): LoggedProcess => {
    const urls = ['--listen-client-urls', '--advertise-client-urls'].flatMap((flag) => [flag, `http://${client(n)}`]);
    const peers = ['--listen-peer-urls', '--initial-advertise-peer-urls'].flatMap((flag) => [flag, peer(n)]);
    const flags = ['--name', `m${n}`, '--data-dir', join(folder, `m${n}`), ...urls, ...peers, ...more];
    const one = new LoggedProcess('kuorum', ['etcd', ...flags]);
    t.teardown(one.stop);
    return one;
  };
  const askingM1 = etcdctlWith(program, { ETCDCTL_ENDPOINTS: client(1) });
  const askingM2 = etcdctlWith(program, { ETCDCTL_ENDPOINTS: client(2) });
  const run = (...args: string[]): Promise<Outcome> => askingM1.run(args);
  const etcdctl = askingM1.ok;

  const first = member(1);
  await first.printed(/ready to serve client requests/);
  await etcdctl('put', 'k', 'v');
  const added = await etcdctl('member', 'add', 'm2', '--learner', `--peer-urls=${peer(2)}`);
  const id = /^Member\s+([0-9a-f]+) added (?:as learner )?to cluster\s+[0-9a-f]+$/m.exec(added)?.[1] ?? '';
  const flags = Object.fromEntries(
    [...added.matchAll(/^ETCD_([A-Z_]+)="(.*)"$/gm)].map(([, name = '', value]) => [name, value]),
  );
  t.match(flags, { NAME: 'm2', INITIAL_CLUSTER_STATE: 'existing', INITIAL_ADVERTISE_PEER_URLS: peer(2) });
  t.match(await etcdctl('member', 'list'), new RegExp(`${id}, unstarted, , ${peer(2)}, , true`));
  t.match(await run('member', 'promote', id), {
    code: 1,
    stderr: /etcdserver: can only promote a learner member which is in sync with leader/,
  });
  t.match(await run('member', 'add', 'm3', '--learner', `--peer-urls=${peer(3)}`), {
    code: 1,
    stderr: /etcdserver: too many learner members in cluster/,
  });
  t.match(await run('member', 'add', 'm2', `--peer-urls=${peer(2)}`), {
    code: 1,
    // if both adds happen in the same second, they compute the same member id, so either error is possible
    stderr: /etcdserver: (Peer URLs already exists|member ID already exist)/,
  });

  const second = member(2, '--initial-cluster', flags['INITIAL_CLUSTER'] ?? '', '--initial-cluster-state', 'existing');
  await eventually(
    'm2 is promoted',
    async () => {
      const { code, stdout } = await run('member', 'promote', id);
      // etcdctl pads the id with spaces if it begins with a zero, as one id in sixteen does
      return code === 0 && new RegExp(`^Member +${id} promoted in cluster`).test(stdout);
    },
    120_000,
  ).catch((error: unknown) => {
    t.comment(`m1 said: ${first.log().slice(-4000)}\nm2 said: ${second.log()}`);
    throw error;
  });
  // a member publishes its name and its URLs once it is up
  const started = new RegExp(`${id}, started, m2, ${peer(2)}, http://${client(2)}, false`);
  await eventually('m2 is listed as a voter', async () => started.test(await etcdctl('member', 'list')));
  await eventually('m2 knows that it is a voter, and answers', async () => {
    return (await askingM2.run(['get', 'k', '--print-value-only'])).stdout.trim() === 'v';
  });

  t.match(await etcdctl('member', 'update', id, `--peer-urls=${peer(2)}`), /Member +[0-9a-f]+ updated in cluster/);
  t.match(await run('member', 'remove', '1234'), { code: 1, stderr: /etcdserver: member not found/ });
  // in a two-member cluster, a removal is refused until both members have been connected for five seconds
  await eventually(
    'm2 is removed',
    async () => (await run('member', 'remove', id)).stdout.includes(`${id} removed from cluster`),
    120_000,
  );
  t.equal(await second.exit(), 1, 'the removed member exits');
  t.match(second.log(), /the member has been permanently removed from the cluster/);
  const again = member(2, '--initial-cluster-state', 'existing');
  t.equal(await again.exit(), 1, 'the removed member does not start again');
  t.match(again.log(), /kuorum: the member has been permanently removed from the cluster/);
  t.equal(await etcdctl('put', 'k', 'v2'), 'OK', 'the remaining member continues alone');
});
