import t from 'tap';
import { version } from '../../base/version.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { hashOf, newSecret } from '../link/identity.ts';
import { ensurePki, leafCertificatesOf } from '../state/pki/cluster-pki.ts';
import { setReplicaRole } from '../members/replica-roles.ts';
import { checkClock, checkRanges, checkResumesJoin, joinedConfig, planAdmission } from '../plan/plan-join.ts';
import { type Host, offer, pkiFilesFor } from './admission.ts';
import { saveInvitation } from './invitations.ts';
import { checkLinkPort, invite, listeningOf, machineName } from './invite.ts';
import { mirroredOf } from './mirror.ts';
import { signForWorker } from './worker-certificates.ts';

const a = { name: 'a', key: newSecret(), replicas: [1], nodes: [1], isLearner: false, isFirst: true };
const worker = { name: 'w', key: newSecret(), replicas: [], nodes: [2], isLearner: false, isFirst: false };
const table = { id: newSecret(), version: 1, machines: [a, worker], removed: [], own: a.key };
const layoutIn = (dataDir: string, own = a.key) =>
  layoutOf({ ...parseClusterConfig('', dataDir), dataDir, machines: { ...table, own } });

void t.test('a join with a wrong, used or expired token is refused (kubernetes#86936)', async (t) => {
  const layout = layoutIn(t.testdir());
  const host = { link: { table }, layout: () => layout } as unknown as Host;
  const key = newSecret();
  const ask =
    (invitation: object | undefined, change: object = {}) =>
    () => {
      const secret = newSecret();
      if (invitation)
        saveInvitation(layout.dataDir, { id: hashOf(secret), isReplica: false, untilMs: 8e15, ...invitation });
      return offer(host, key, { secret, version, name: 'n', nodeCount: 1, ...change });
    };
  await t.rejects(ask(undefined), /token is wrong.*kuorum invite/);
  await t.rejects(ask({}, { secret: '../../cluster' }), /token is wrong/);
  await t.rejects(ask({ usedBy: worker.key }), /already used/);
  await t.rejects(ask({ untilMs: 1000 }), /expired at 1970-01-01T00:00:01Z/);
  await t.rejects(ask({}, { version: '0.1.0' }), /this machine has "0.1.0". Install the same version/);
  await t.rejects(ask({}, { nodeCount: -1 }), /invalid/);
  const { replicas, nodes } = (await ask({ usedBy: key }, { isReplica: true })()).table.machines.at(-1)!;
  t.strictSame(
    { replicas, nodes },
    { replicas: [], nodes: [3] },
    'the machine that used the token may retry, but only in the role that it was invited for',
  );
});

void t.test('while a voter is down, only a worker or a machine that is already in the table may join', (t) => {
  const { network } = parseClusterConfig('', '/');
  const admit =
    (isReplica: boolean, key = 'new', name = 'n') =>
    () => {
      const invitation = { id: '', isReplica, untilMs: 1 };
      planAdmission(key, { version, name, nodeCount: 1 }, { invitation, nowMs: 0, table, network, downVoter: 'c' });
    };
  t.throws(admit(true), /while the machine c is down.*`kuorum machine remove c`/);
  t.doesNotThrow(admit(false));
  t.doesNotThrow(admit(true, a.key, 'a'));
  t.end();
});

void t.test('a worker gets no CA key, no access to the store, and no certificates of other machines', async (t) => {
  const layout = layoutIn(t.testdir());
  t.strictSame(pkiFilesFor(false), ['ca.crt']);
  t.strictSame(
    mirroredOf(layout, a, worker).filter(({ name }) => /peer|client/.test(name)),
    [],
  );
  const own = ['admin', 'controller-manager', 'kube-proxy', 'node-2', 'node-2-server'];
  t.strictSame(Object.keys(leafCertificatesOf(layoutIn(layout.dataDir, worker.key))), own);
  await ensurePki(layout, false);
  for (const name of ['node-1', 'apiserver', 'apiserver-etcd-client', 'constructor']) {
    await t.rejects(signForWorker(layout, worker, { wishes: [{ name, publicKey: 'AA==' }] }), /w has no certificate/);
  }
  await t.rejects(signForWorker(layout, a, { wishes: [] }), /only for workers/);
});

void t.test('a machine with a wrong clock (k3s#5163) or an address in the cluster’s CIDRs cannot join', (t) => {
  t.throws(() => checkClock(0, 600_000, 601_000), /600 s ahead of.*timedatectl/);
  t.throws(() => checkClock(100_000, 0, 1000), /99 s behind/);
  t.doesNotThrow(() => checkClock(100_000, 0, 90_000), 'a slow response is not mistaken for clock skew');
  const { network } = parseClusterConfig('', '/');
  t.throws(() => checkRanges(network, ['fd00::1', '10.96.3.4']), /10.96.3.4 is in the cluster's network.serviceCidr/);
  t.doesNotThrow(() => checkRanges(network, ['192.168.1.5']));
  t.end();
});

void t.test("a joining machine adopts the cluster's settings, but keeps its own node settings", (t) => {
  const cluster = parseClusterConfig('port: 7000\nnodes: {count: 5, hideHome: true}\nschedulerConfig: s.yaml', '/a');
  const own = parseClusterConfig('port: 8000\nnodes: {count: 1}\nnetwork: {openOn: [all]}', '/b');
  const { port, nodes, network, dataDir, schedulerConfig } = joinedConfig(cluster, own, false);
  t.strictSame([port, nodes, network.openOn, dataDir, schedulerConfig], [7000, own.nodes, ['all'], own.dataDir, '']);
  t.equal(joinedConfig(cluster, own, true).schedulerConfig, cluster.schedulerConfig);
  t.end();
});

void t.test(
  'machine names and addresses from the user are normalized and validated',
  { skip: process.platform !== 'linux' && 'needs Linux' },
  (t) => {
    t.strictSame([machineName({}, 'Ada_s Laptop.local'), machineName({ name: 'Rack-2' })], ['ada-s-laptop', 'rack-2']);
    t.throws(() => machineName({ name: 'a b' }), /not a valid machine name/);
    t.strictSame(listeningOf({ address: ['[fd00::1]', 'a.example'] }, 6443), {
      port: 6445,
      named: ['fd00::1', 'a.example'],
    });
    t.throws(() => listeningOf({ address: ['a.example:6445'] }, 6443), /without a port/);
    for (const host of ['0.0.0.0', '::', '[::]', '192.168.1', '10.0.0.256', 'fd00:1', 'a..example', '-'])
      t.throws(() => listeningOf({ address: [host] }, 6443), /at which other machines reach this one/, host);
    t.strictSame(listeningOf({}, 6443, { port: 1, named: ['0.0.0.0'] }).named, ['0.0.0.0'], 'a stored one stays');
    t.throws(() => listeningOf({ port: 70_000 }, 6443), /from 1 to 65535/);
    t.end();
  },
);

void t.test('the port for other machines must not be one that the cluster needs, now or with more replicas', (t) => {
  const config = parseClusterConfig('replicas: 1', 'c');
  for (const port of [6443, 6444, 6453, 6455, 6513, 6515])
    t.throws(() => checkLinkPort({ port }, config), /needs port/);
  for (const port of [undefined, 6445, 6456, 6523]) t.doesNotThrow(() => checkLinkPort({ port }, config));
  t.end();
});

void t.test('a repeated join refuses flags that it would ignore', async (t) => {
  const { config } = layoutIn(t.testdir(), worker.key);
  const join = (flags: object) => () => checkResumesJoin({ key: a.key, isReplica: false }, config, '', flags);
  t.doesNotThrow(join({}));
  t.doesNotThrow(join({ name: 'W', nodes: 1, runtime: 'Auto' }));
  t.throws(join({ name: 'x' }), /in the cluster as w\./);
  t.throws(join({ nodes: 0 }), /in the cluster with --nodes 1\./);
  t.throws(join({ runtime: 'simulated' }), /kuorum up --runtime simulated/);
});

void t.test(
  'invite names the command that completes the replicas',
  { skip: process.platform !== 'linux' },
  async (t) => {
    const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
    const options = { address: ['198.51.100.1'], isReplica: false, lifeMs: 1000 };
    for (const [role, message] of [
      ['removed', /`kuorum member add replica-3`$/],
      ['joins', /^replica-3 .* Run `kuorum up`$/],
    ] as const) {
      setReplicaRole(layout, 'replica-3', role);
      await t.rejects(
        invite(layout, options, () => {}),
        { message },
        role,
      );
    }
  },
);
