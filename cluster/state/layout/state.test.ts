import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { parseClusterConfig } from '../config/cluster-config.ts';
import { prefersOci } from './node-network.ts';
import { autoRuntimeOf, latestLayout, loadState, loadStateOrDefaults, saveState } from './state.ts';

void t.test('`runtime: auto` prefers OCI in a new cluster, and containerd in one that an older Kuorum made', (t) => {
  const dataDir = t.testdir();
  const config = { ...parseClusterConfig('', 'c'), dataDir };
  t.ok(prefersOci(saveState(config)));

  const file = join(dataDir, 'cluster.json');
  const { auto: _auto, ...state } = JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>;
  const network = { serviceCidr: '10.96.0.0/16', podCidr: '10.95.0.0/16' };
  writeFileSync(
    file,
    JSON.stringify({ ...state, config: { ...config, network, nodes: { count: 1, runtime: 'auto' } } }),
  );
  const old = loadState(dataDir);
  t.equal(autoRuntimeOf(dataDir), 'containerd');
  t.hasStrict(
    old.config.network,
    { ...network, nodeCidr: '172.31.95.0/24' },
    'the old cluster gets a node CIDR that overlaps neither its pod CIDR nor its Service CIDR',
  );
  t.equal(old.config.network.proxy, 'builtin');
  t.equal(old.config.nodes.offline, 'simulate');
  t.notOk(prefersOci(saveState(old.config)), 'the old cluster still prefers containerd after its next start');
  t.ok(
    prefersOci(saveState({ ...old.config, nodes: { ...old.config.nodes, runtime: 'oci' } })),
    'the old cluster uses the OCI runtime once that is set explicitly',
  );
  t.end();
});

void t.test('a running component keeps its layout if cluster.json is truncated, at any length', async (t) => {
  const config = { ...parseClusterConfig('', 'c'), dataDir: t.testdir() };
  const { stateFile } = saveState(config);
  const whole = readFileSync(stateFile, 'utf8');
  const latest = latestLayout(loadState(config.dataDir));
  for (let length = 0; length < whole.length; length += 97) {
    writeFileSync(stateFile, whole.slice(0, length));
    t.equal(latest().replicas.length, 3);
  }
  writeFileSync(stateFile, whole);
  saveState({ ...config, replicas: 5 });
  t.equal(latest().replicas.length, 5);
});

void t.test('loadState says that cluster.json is missing, whichever replica has data', (t) => {
  const dataDir = t.testdir({ 'replica-4': { raft: {} } });
  t.throws(() => loadState(dataDir), /its cluster\.json is missing, but its data is there/);
  t.end();
});

void t.test("a user's own cluster.json is not taken for a damaged cluster, which `reset` would delete", (t) => {
  const root = t.testdir({
    comments: { 'cluster.json': '// mine', pki: { 'my.key': 'x' } },
    valid: { 'cluster.json': '{"region":"eu"}' },
    damaged: { 'cluster.json': '{"formatV', pki: { 'etcd-ca.crt': 'x' } },
  });
  for (const name of ['comments', 'valid']) t.throws(() => loadStateOrDefaults(join(root, name)), /does not belong/);
  t.equal(loadStateOrDefaults(join(root, 'damaged')).dataDir, join(root, 'damaged'));
  t.end();
});
