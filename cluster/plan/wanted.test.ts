import { writeFileSync } from 'node:fs';
import t from 'tap';
import { checkRanges } from '../members/status/findings.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { tableFileOf } from '../state/config/machine-table.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { saveState } from '../state/layout/state.ts';
import { noteOrigin } from '../state/project/origin.ts';
import { rememberCluster } from '../state/project/state-home.ts';
import { folderToStart, originAfterScale, wantedFor } from './wanted.ts';

void t.test('up and doctor warn about a Service CIDR that has no address for kube-dns', (t) => {
  const dir = t.testdir({
    'small.yaml': 'network: {serviceCidr: 10.96.0.0/29}',
    'dual.yaml': 'network: {serviceCidr: "10.96.0.0/16,fd00:10:96::/125"}',
    'enough.yaml': 'network: {serviceCidr: 10.96.0.0/28}',
    'no-nodes.yaml': 'network: {serviceCidr: 10.96.0.0/29}\nnodes: {count: 0}',
  });
  const wanted = (name: string) => {
    const options = { file: `${dir}/${name}.yaml` };
    const place = folderToStart(options);
    return wantedFor(options, place, place.folder);
  };
  t.match(wanted('small').notes.join(), /10\.96\.0\.0\/29.* kube-dns.* \/28 or a larger.*kuorum reset/);
  t.match(wanted('dual').notes.join(), /\(fd00:10:96::\/125\).* \/124 or a larger/);
  t.strictSame(wanted('enough').notes, []);
  t.strictSame(wanted('no-nodes').notes, []);
  t.match(JSON.stringify(checkRanges(layoutOf(wanted('small').config))), /"warning".*kube-dns/);
  t.end();
});

void t.test('up says that it does not read cluster.yml, unless there is a cluster.yaml', (t) => {
  const dir = t.testdir({ alone: { 'cluster.yml': 'replicas: 5' }, both: { 'cluster.yml': '', 'cluster.yaml': '' } });
  const notesIn = (project: string) => {
    t.chdir(`${dir}/${project}`);
    const place = folderToStart({});
    return wantedFor({}, place, place.folder).notes;
  };
  t.match(notesIn('alone'), [/^cluster\.yml is not read.* rename it to cluster\.yaml, or add -f cluster\.yml$/]);
  t.strictSame(notesIn('both'), []);
  t.end();
});

void t.test('on several machines, up says if --replicas has no effect', (t) => {
  const dataDir = t.testdir({ link: {} });
  t.chdir(dataDir);
  saveState({ ...parseClusterConfig('replicas: 3', 'c'), dataDir });
  const notesWith = (own: number[], flags: { replicas?: number }) => {
    const machines = [{ name: 'a', key: 'k', replicas: own, nodes: [], isLearner: false, isFirst: false }];
    writeFileSync(tableFileOf(dataDir), JSON.stringify({ id: 't', version: 1, own: 'k', machines, removed: [] }));
    const options = { dataDir, ...flags };
    return wantedFor(options, folderToStart(options), dataDir).notes.join();
  };
  t.match(notesWith([], { replicas: 3 }), /--replicas has no effect.* keeps 0 replicas\./);
  t.match(notesWith([4], { replicas: 3 }), /--replicas has no effect.* keeps 1 replica\./);
  t.equal(notesWith([1, 2, 3], { replicas: 3 }), '');
  t.equal(notesWith([4], {}), '');
  t.end();
});

void t.test('up says so if a new dataDir leaves the project’s cluster behind', (t) => {
  const dir = t.testdir({ 'cluster.yaml': 'dataDir: data' });
  t.chdir(dir);
  const notes = () => wantedFor({}, folderToStart({}), `${dir}/data`).notes.join();
  const create = (folder: string) => saveState({ ...parseClusterConfig('', 'c'), dataDir: `${dir}/${folder}` });
  t.equal(notes(), '');
  create('.kuorum');
  t.match(notes(), /new, empty cluster in .*data\. The cluster in \.kuorum keeps its data/);
  create('data');
  t.notMatch(notes(), /new, empty/);
  t.end();
});

void t.test('up says that the cluster keeps the settings of a deleted cluster.yaml', (t) => {
  const dataDir = t.testdir();
  t.chdir(dataDir);
  saveState({ ...parseClusterConfig('', 'c'), dataDir });
  const notes = () => wantedFor({ dataDir }, folderToStart({ dataDir }), dataDir).notes.join();
  t.equal(notes(), '');
  noteOrigin(dataDir, { file: 'cluster.yaml', given: { 'network.openOn': ['eth0'] } });
  t.match(notes(), /keeps the settings of a file that is gone: network\.openOn\. An empty cluster\.yaml resets/);
  const given = { port: 7443, 'network.openOn': ['eth0'], 'store.endpoints': ['http://127.0.0.1:2379'] };
  noteOrigin(dataDir, { file: 'cluster.yaml', given });
  t.match(notes(), /\. A new cluster\.yaml must repeat port, store\.endpoints, and resets/);
  t.end();
});

void t.test('scale overrides an earlier edit of its number in cluster.yaml, and no other edit', (t) => {
  const dataDir = t.testdir();
  t.chdir(dataDir);
  saveState({ ...parseClusterConfig('nodes: {count: 6}', 'c'), dataDir });
  const wanted = () => wantedFor({ dataDir }, folderToStart({ dataDir }), dataDir).config;
  for (const edited of ['replicas: 5\nnodes: {count: 1}', 'replicas: 5']) {
    noteOrigin(dataDir, { file: 'cluster.yaml', given: { 'nodes.count': 3 } });
    writeFileSync('cluster.yaml', edited);
    noteOrigin(dataDir, originAfterScale(dataDir, { nodes: 6 }));
    t.hasStrict(wanted(), { replicas: 5, nodes: { count: 6 } });
  }
  writeFileSync('cluster.yaml', 'nodes: {count: 4}');
  t.equal(wanted().nodes.count, 4, 'a later edit wins');
  writeFileSync('cluster.yaml', '[');
  t.strictSame(originAfterScale(dataDir, { nodes: 6 }), {});
  t.end();
});

void t.test('cluster.yaml replaces a file that is gone only if it has the same settings, or with -f', (t) => {
  const dir = t.testdir({ 'cluster.yaml': 'replicas: 1' });
  t.chdir(dir);
  const dataDir = `${dir}/.kuorum`;
  saveState({ ...parseClusterConfig('replicas: 5', 'c'), dataDir });
  noteOrigin(dataDir, { file: '../ci.yaml', given: { replicas: 5 } });
  const wanted = (options = {}) => wantedFor(options, folderToStart(options), dataDir);
  noteOrigin(dataDir, wanted().origin);
  t.equal(wanted().config.replicas, 5);
  t.strictSame(wanted().notes, [
    'Warning: ci.yaml is gone, and the cluster keeps its settings. To use cluster.yaml instead, add -f cluster.yaml',
  ]);
  t.equal(wanted({ file: 'cluster.yaml' }).config.replicas, 1);
  t.strictSame(wanted({ file: 'cluster.yaml' }).notes, []);
  writeFileSync('cluster.yaml', 'replicas: 5');
  t.strictSame(wanted().notes, ['Warning: ci.yaml is gone, so cluster.yaml now configures this cluster']);
  noteOrigin(dataDir, wanted().origin);
  t.strictSame(wanted().notes, []);
  t.end();
});

void t.test('up says so if an edit of dataDir leaves the cluster in another named folder behind', (t) => {
  const dir = t.testdir({ 'cluster.yaml': 'dataDir: new', 'other.yaml': 'dataDir: other' });
  t.chdir(dir);
  t.intercept(process, 'env', { value: { ...process.env, XDG_STATE_HOME: `${dir}/state` } });
  for (const [folder, file] of Object.entries({ other: '../other.yaml', old: '../cluster.yaml' })) {
    const { dataDir } = saveState({ ...parseClusterConfig('', 'c'), dataDir: `${dir}/${folder}` });
    noteOrigin(dataDir, { file, given: {} });
    rememberCluster(dataDir);
  }
  t.strictSame(wantedFor({}, folderToStart({}), `${dir}/new`).notes, [
    `This is a new, empty cluster in ${dir}/new. The cluster in ${dir}/old keeps its data; set dataDir in cluster.yaml to that folder to use it`,
  ]);
  t.end();
});
