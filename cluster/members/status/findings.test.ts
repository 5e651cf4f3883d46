import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { processStartOf } from '../../../base/system/process-table.ts';
import { freePortBlock } from '../../../testing/ports.ts';
import { parseClusterConfig } from '../../files.ts';
import { layoutOf } from '../../state/layout/layout.ts';
import { saveState } from '../../state/layout/state.ts';
import { ensurePki } from '../../state/pki/cluster-pki.ts';
import { setReplicaRole } from '../replica-roles.ts';
import { statusText } from '../../../cli/status/status-text.ts';
import { clusterStatus } from './cluster-status.ts';
import { checkData, checkProcesses, checkRunningNodes } from './findings.ts';

const skip = process.platform !== 'linux' && 'only Linux has a router';

void t.test(
  'checkProcesses reports stopped components by their plain names, and outages as faults',
  { skip },
  async (t) => {
    const config = parseClusterConfig('{replicas: 1, nodes: {count: 1, runtime: oci}}', 'c.yaml');
    const layout = layoutOf({ ...config, dataDir: t.testdir(), port: await freePortBlock(1) });
    const nodeDir = layout.nodes[0]!.dir;
    for (const dir of [layout.runDir, nodeDir]) mkdirSync(dir, { recursive: true });
    await ensurePki(layout, true);
    writeFileSync(join(nodeDir, 'runtime-choice.json'), JSON.stringify({ endpoint: 'oci' }));
    const killed = { pid: process.pid, started: 'earlier', killed: true };
    const runs = {
      'node-1': { pid: process.pid, started: processStartOf(process.pid) },
      front: killed,
      boundary: killed,
    };
    for (const [name, run] of Object.entries(runs))
      writeFileSync(join(layout.runDir, `${name}.json`), JSON.stringify(run));
    const findings = JSON.stringify(await checkProcesses(layout));
    t.match(findings, /balancer is not running: killed.*kuorum start balancer/);
    t.match(findings, /router is not running: killed.*kuorum start router/);
    t.match(findings, /"fault","text":"balancer is not running/, 'clients cannot reach the API');
    t.match(findings, /"fault","text":"only 0 of 1 replicas are running[^"]*","mend":"Start replica-1"/);
  },
);

void t.test('checkProcesses advises `kuorum up` for a replica that crashed during a membership change', async (t) => {
  const config = parseClusterConfig('{replicas: 3, nodes: {count: 0}}', 'c.yaml');
  const layout = layoutOf({ ...config, dataDir: t.testdir(), port: await freePortBlock(3) });
  mkdirSync(layout.runDir);
  await ensurePki(layout, true);
  for (const { name } of layout.replicas) {
    const started = name === 'replica-3' ? 'earlier' : processStartOf(process.pid);
    writeFileSync(join(layout.runDir, `${name}.json`), JSON.stringify({ pid: process.pid, started }));
  }
  for (const role of [undefined, 'joins', 'leaves'] as const) {
    setReplicaRole(layout, 'replica-3', role);
    const finding = (await checkProcesses(layout)).find(({ text }) => text.startsWith('replica-3 ended'));
    t.hasStrict(finding, { mend: role ? 'kuorum up' : 'kuorum start replica-3' });
  }
});

void t.test('status says that a command has stopped the API server of a running replica', async (t) => {
  const config = parseClusterConfig('{replicas: 1, nodes: {count: 0}}', 'c.yaml');
  const layout = layoutOf({ ...config, dataDir: t.testdir(), port: await freePortBlock(1) });
  mkdirSync(layout.runDir);
  await ensurePki(layout, true);
  const run = { pid: process.pid, started: processStartOf(process.pid), hasNoClients: true };
  writeFileSync(join(layout.runDir, 'replica-1.json'), JSON.stringify(run));
  const status = await clusterStatus(layout, Promise.resolve(undefined));
  t.match(statusText(status), /replica-1: API server: stopped by a command, such as `kuorum upgrade`.*run it again/);
  t.equal(status.replicas[0]?.apiReady, false);
});

void t.test('checkData suggests the command that repairs a lost replica', (t) => {
  const top = t.testdir({ true: {}, false: {} });
  for (const [heals, command] of [
    [true, /`kuorum up`/],
    [false, /`kuorum replace replica-3`/],
  ] as const) {
    const config = parseClusterConfig(`{replicas: 3, healReplicas: ${heals}}`, 'c.yaml');
    const layout = saveState({ ...config, dataDir: join(top, String(heals)) });
    for (const { dir } of layout.replicas) mkdirSync(join(dir, 'raft'), { recursive: true });
    t.equal(checkData(layout)[0]?.state, 'ok');
    rmSync(layout.replicas[2]!.dir, { recursive: true });
    t.match(checkData(layout)[0], { state: /^fault$/, mend: command });
  }
  t.end();
});

void t.test('checkRunningNodes advises a restart only for simulated nodes that are running', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('nodes: {count: 2}', 'c.yaml'), dataDir: t.testdir() });
  mkdirSync(layout.runDir);
  for (const { dir } of layout.nodes) {
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, 'runtime-choice.json'), JSON.stringify({ endpoint: 'embedded' }));
  }
  t.equal(checkRunningNodes(layout, 'runc').state, 'ok');
  const run = { pid: process.pid, started: processStartOf(process.pid) };
  writeFileSync(join(layout.runDir, 'node-2.json'), JSON.stringify(run));
  t.match(checkRunningNodes(layout, 'runc'), { text: /simulated on node-2$/, mend: /`kuorum down` and `kuorum up`/ });
});

void t.test('doctor and status name an interrupted recovery or restore, and advise no other repair', async (t) => {
  const config = { ...parseClusterConfig('replicas: 3', 'c.yaml'), dataDir: t.testdir() };
  const layout = saveState(config, ['replica-1', 'replica-2', 'replica-3']);
  for (const kind of ['recover', 'restore']) {
    writeFileSync(join(layout.dataDir, 'unfinished.json'), JSON.stringify({ kind }));
    const text = new RegExp(`kuorum ${kind}. has not finished`);
    t.match(checkData(layout), { length: 1, 0: { state: /^fault$/, text, mend: /`kuorum up`/ } });
    const status = statusText(await clusterStatus(layout, Promise.resolve(undefined)));
    t.match(status, text);
    t.notMatch(status, /is damaged/);
  }
});
