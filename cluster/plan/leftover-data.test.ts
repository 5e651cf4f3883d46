import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { bootstrapOf } from '../../store/etcd/options/member-options.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { ensureIdentity } from '../link/identity.ts';
import { tableOf } from '../members/testing/fake-machines.ts';
import { saveTable } from '../state/config/machine-table.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { storeFlagsOf } from '../state/layout/store-flags.ts';
import { fenceRefusal, saveFence } from '../members/recovery-fence.ts';
import { foundersOfLeftData, tableOfLeftData } from './leftover-data.ts';
import { observe } from './observe.ts';
import { plan } from './plan.ts';
import { performSteps, runPlan, withRun } from './run.ts';
import { foundersOfData } from './founders-of-data.ts';

const defaults = parseClusterConfig('', 'c');

void t.test('without cluster.json, only the number of replicas whose data is there is accepted', async (t) => {
  const folder = t.testdir();
  for (const left of [0, 1, 3, 5]) {
    const dataDir = join(folder, `left-${left}`);
    for (let i = 1; i <= left; i++) mkdirSync(join(dataDir, `replica-${i}`, 'raft'), { recursive: true });
    for (const replicas of [1, 3, 5]) {
      const checked = foundersOfLeftData({ ...defaults, dataDir, replicas });
      if (left === 0 || left === replicas) await t.resolves(checked);
      else await t.rejects(checked, new RegExp(`cluster.json is missing.*--replicas ${left} `));
    }
  }
});

void t.test(
  'without cluster.json, the refusal names the members and the port of the data, then the name',
  async (t) => {
    const cluster = await TestCluster.start(3);
    t.teardown(() => cluster.stop());
    await cluster.stopMember(0);
    const config = { ...defaults, dataDir: t.testdir(), replicas: 1 };
    const { dir, peerPort } = layoutOf(config).replicas[0]!;
    cpSync(cluster.optionsOf(0).dataDir, dir, { recursive: true });
    const port = config.port - peerPort + Number(new URL(cluster.optionsOf(0).listenPeerUrls[0]!).port);
    await t.rejects(foundersOfLeftData(config), new RegExp(`--replicas 3 --port ${port}\\.`));
    await t.rejects(foundersOfLeftData({ ...config, port }), /--replicas 3/);
    await t.rejects(foundersOfLeftData({ ...config, port, replicas: 3 }), /add the earlier --name/);
  },
);

void t.test('without cluster.json, nothing is guessed while a replica still uses its data', async (t) => {
  const cluster = await TestCluster.start(1);
  t.teardown(() => cluster.stop());
  const dataDir = t.testdir();
  symlinkSync(cluster.optionsOf(0).dataDir, join(dataDir, 'replica-1'));
  await t.rejects(foundersOfLeftData({ ...defaults, dataDir, replicas: 1 }), /replica-1 still runs/);
});

void t.test('without cluster.json, replicas that have yet to join count as well', async (t) => {
  const dataDir = t.testdir({ 'replica-1': { raft: {} } });
  writeFileSync(join(dataDir, 'membership.json'), '{"replica-2":"joins","replica-3":"joins"}');
  await t.rejects(foundersOfLeftData({ ...defaults, dataDir, replicas: 1 }), /--replicas 3 /);
  await t.resolves(foundersOfLeftData({ ...defaults, dataDir, replicas: 3 }));
});

void t.test("a member's data gives the number of founders, whatever size the cluster has now", async (t) => {
  const sizes = [1, 2, 3, 4, 5, 6, 7];
  const layouts = sizes.map((replicas) => layoutOf({ ...defaults, replicas }));
  for (const founded of layouts) {
    const founders = founded.replicas.length;
    const { memberId, clusterId, members } = bootstrapOf(storeFlagsOf(founded, founded.replicas[0]!, founders));
    const joined = [...members].map(([id, record]) => ({ id, ...record }));
    const identities = {
      founder: { memberId, clusterId },
      joined: { memberId: 'a', clusterId, joined },
      restored: { memberId, clusterId: 'b', restoredFor: clusterId },
    };
    for (const [kind, identity] of Object.entries(identities)) {
      const data = { identity, members, removed: new Set<string>() };
      const found = new Set(layouts.map((layout) => foundersOfData(layout, data)));
      t.strictSame([...found], [founders], `${kind}, ${founders} founders`);
      t.equal(foundersOfData(layoutOf({ ...defaults, name: 'other' }), data), undefined);
    }
  }
});

void t.test('a new cluster drops the recovered.json of a deleted one, but left data keeps it', async (t) => {
  const folder = t.testdir({ deleted: {}, left: { 'replica-1': { raft: {} } } });
  for (const name of ['deleted', 'left']) {
    const layout = layoutOf({ ...defaults, dataDir: join(folder, name), replicas: 1 });
    for (const isFirstStart of [true, false]) {
      saveFence(layout, { clusterId: 'c', removed: ['a'] });
      await withRun(layout, {}, (run) => performSteps([{ do: 'save', changed: undefined, origin: undefined }], run));
      const mayStart = fenceRefusal(layout, { clusterId: 'c', memberId: 'a' }) === undefined;
      t.equal(mayStart, name === 'deleted' && isFirstStart, name);
    }
  }
});

void t.test('without cluster.json, only the first machine with all voters starts, and keeps its table', async (t) => {
  const top = t.testdir();
  const cases = [
    ['AAA -w', 'a', [1, 2, 3], true],
    ['AAA b', 'a', [1, 2, 3], true],
    ['AAA b', 'a', [], false],
    ['AAA b', 'b', [4], false],
    ['AAA -w', 'w', [], false],
    ['A B C', 'a', [1], false],
  ] as const;
  for (const [i, [text, own, withData, starts]] of cases.entries()) {
    const config = { ...defaults, dataDir: join(top, String(i)) };
    const table = { ...tableOf(text), own };
    saveTable(config.dataDir, table);
    for (const n of withData) mkdirSync(join(config.dataDir, `replica-${n}`, 'raft'), { recursive: true });
    if (starts) t.strictSame(tableOfLeftData(config), table);
    else t.throws(() => tableOfLeftData(config), /cluster\.json is missing.*join again$/);
    await t.rejects(
      ensureIdentity(join(config.dataDir, 'link')),
      /machine\.crt .* is missing/,
      'a member gets no new key',
    );
  }
});

void t.test('without cluster.json, replicas that have lost their data do not start empty', async (t) => {
  const config = { ...defaults, dataDir: t.testdir({ 'replica-3': { raft: {} } }) };
  const layout = layoutOf(config);
  const planned = plan({ config }, observe(layout, undefined));
  await t.rejects(runPlan(layout, planned, {}), /2 of 3 replicas \(replica-1, replica-2\) .* lost their data.*recover/);
  t.ok(existsSync(layout.stateFile), '`kuorum recover` needs this file');
});
