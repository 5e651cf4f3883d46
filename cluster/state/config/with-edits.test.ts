import { writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { loadDescription, parseClusterConfig } from './cluster-config.ts';
import { changedKeys, valuesOf } from './config-values.ts';
import { marksOf } from './node-groups.ts';
import { withChoices } from './with-choices.ts';
import { keptFromFlags, withEdits } from './with-edits.ts';

const folder = t.testdir();
function described(source: string) {
  writeFileSync(join(folder, 'cluster.yaml'), source);
  return loadDescription(join(folder, 'cluster.yaml'));
}

const edits: [title: string, before: string, now: string, changed: object][] = [
  ['a flag’s value is kept if its key in the file is unchanged', 'nodes: {count: 1}', 'nodes: {count: 1}', {}],
  ['a changed key overrides a flag’s value', 'nodes: {count: 1}', 'nodes: {count: 3}', { 'nodes.count': 3 }],
  ['a new key overrides a flag, even if set to the default', '', 'nodes: {count: 2}', { 'nodes.count': 2 }],
  ['a deleted key gets its default', 'timeouts: {lease: 9s}', '', { 'timeouts.lease': 5000 }],
  ['adding an unrelated key keeps a flag’s value', '', 'store: {snapshotCount: 50}', { 'store.snapshotCount': 50 }],
  [
    'a change of case, quotes or whitespace is ignored',
    'nodes: {count: 1}',
    '\uFEFFNodes:\r\n\r\n  Count: "1"\r\n',
    {},
  ],
];
for (const [title, before, now, changed] of edits) {
  void t.test(`withEdits: ${title}`, (t) => {
    const first = described(before);
    const existing = withChoices(first.config, { nodes: 7 }, 'flags', true);
    const edited = withEdits(existing, first.given, described(now));
    t.strictSame(valuesOf(edited, changedKeys(valuesOf(existing), valuesOf(edited))), changed);
    t.end();
  });
}

void t.test('without a record of the previous file, values that a flag may have set are kept and reported', (t) => {
  const existing = withChoices(described('').config, { replicas: 5 }, 'flags', true);
  const now = described('replicas: 3\ntimeouts: {lease: 9s}');
  const edited = withEdits(existing, undefined, now);
  t.strictSame([edited.replicas, edited.timeouts.lease], [5, 9000]);
  t.strictSame(keptFromFlags(edited, now.given, {}), ['--replicas 5 (the file has 3)']);
  t.strictSame(keptFromFlags(edited, now.given, { replicas: 5 }), []);
  t.end();
});

void t.test('relative paths are resolved against the config file’s folder, and ~ is the home folder', (t) => {
  const flags = '{--audit-policy-file: a.yaml, audit-log-path: "-", runtime-config: api/all=true}';
  const { config } = described(`nodes: {writablePaths: [./src, ~/src, /srv]}\nflags: {kube-apiserver: ${flags}}`);
  t.strictSame(config.nodes.writablePaths, [join(folder, 'src'), join(homedir(), 'src'), '/srv']);
  t.strictSame(config.flags['kube-apiserver'], {
    'audit-policy-file': join(folder, 'a.yaml'),
    'audit-log-path': '-',
    'runtime-config': 'api/all=true',
  });
  t.throws(() => described(`nodes: {writablePaths: [${'../'.repeat(50)}]}`), /must not name \//);
  t.end();
});

void t.test('a node gets the labels and taints of every node group that it belongs to', (t) => {
  const { groups } = parseClusterConfig(
    `nodes:
  groups:
    - { nodes: 1-3, labels: { disk: hdd, zone: 007, node-role.kubernetes.io/worker: }, taints: [a=1:NoSchedule] }
    - { Nodes: [node-2, 5], labels: [disk=ssd], taints: 'a=2:noschedule, b:NoExecute' }`,
    'c',
  ).nodes;
  t.strictSame(marksOf(groups, 'node-2'), {
    labels: { disk: 'ssd', zone: '007', 'node-role.kubernetes.io/worker': '' },
    taints: [
      { key: 'a', value: '2', effect: 'NoSchedule' },
      { key: 'b', effect: 'NoExecute' },
    ],
  });
  t.strictSame(marksOf(groups, 'node-4'), { labels: {}, taints: [] });
  t.end();
});

const kind =
  'kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\nnodes: [{role: control-plane}, {role: worker}, {role: worker}]';
const refused: [string, RegExp][] = [
  ['nodes: {groups: [{labels: {a: b}}]}', /c:1: nodes.groups \(group 1\): names no nodes/],
  ['nodes: {groups: [{nodes: 3-1}]}', /"3-1" is not a node/],
  ['nodes: {groups: [{nodes: 1, label: {a: b}}]}', /unknown key "label".*mean labels/],
  ['nodes: {groups: [{nodes: 1, labels: {a b: c}}]}', /the label "a b=c" is invalid/],
  ['nodes: {groups: [{nodes: 1, labels: {kubernetes.io/os: x}}]}', /sets the label kubernetes.io\/os itself/],
  ['nodes: {groups: [{nodes: 1, taints: [a=b]}]}', /must have the form key=value:EFFECT/],
  ['nodes: {groups: &a [*a]}', /nested too deeply/],
  ['flags: {kubelet: [--v=4]}', /flags.kubelet must be a map of flags/],
  [kind, /a kind config.*replicas: 1\nnodes:\n {2}count: 2/s],
  ['apiVersion: k3d.io/v1alpha5\nkind: Simple\nservers: 3', /a k3d config.*replicas: 3\nnodes:\n {2}count: 1/s],
  ['apiVersion: postgresql.cnpg.io/v1\nkind: Cluster', /a Cluster of postgresql.cnpg.io\/v1, not a configuration/],
];
void t.test('invalid node groups, invalid flags and config files of other tools each get a helpful error', (t) => {
  for (const [source, message] of refused) t.throws(() => parseClusterConfig(source, 'c'), { message }, source);
  t.end();
});

void t.test('keptFromFlags hides the passwords of URLs', (t) => {
  const { config, given } = described('otlp: {endpoint: "http://me:one@a"}');
  const existing = withChoices(config, { otlpEndpoint: 'http://me:two@b' }, 'flags', true);
  t.strictSame(keptFromFlags(existing, given, {}), [
    '--otlp-endpoint http://me:(hidden)@b (the file has http://me:(hidden)@a)',
  ]);
  t.end();
});

void t.test('withEdits: deleting a key that a join has ignored keeps the value of the cluster', async (t) => {
  const machines = { id: '', version: 1, machines: [], removed: [], own: '' };
  const existing = { ...described('timeouts: {lease: 7s}').config, machines };
  const leaseAfter = (before: string) => withEdits(existing, described(before).given, described('')).timeouts.lease;
  t.strictSame([leaseAfter('timeouts: {lease: 9s}'), leaseAfter('timeouts: {lease: 7s}')], [7000, 5000]);
});
