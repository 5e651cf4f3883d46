import { appendFileSync, mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { checkConfig } from './check-config.ts';
import { editedFiles } from './edited-files.ts';
import { noteStart } from '../processes/processes.ts';
import { keepKubeletConfiguration } from '../state/layout/kubelet-configuration.ts';

void t.test('checkConfig names the fields of nodes.kubeletConfig that have no effect', async (t) => {
  const head = 'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n';
  const dataDir = t.testdir({ 'k.yaml': `${head}maxPods: 5\nresolvConf: /etc/other\nfeatureGates: { Any: true }\n` });
  const source = `nodes: { runtime: simulated, kubeletConfig: '${join(dataDir, 'k.yaml')}' }`;
  const layout = layoutOf({ ...parseClusterConfig(source, 'c'), dataDir });
  const said: string[] = [];
  await checkConfig(layout, layout, (line) => void said.push(line));
  t.strictSame(said, ['These settings of the kubelets have no effect here: resolvConf, featureGates']);
});

void t.test('checkConfig warns if maxPods exceeds a node’s addresses for real containers', async (t) => {
  const dataDir = t.testdir();
  const cases: [nodes: string, maxPods: number, expected: string[]][] = [
    ['runtime: oci', 126, ['maxPods is 126, but a node has addresses for only 125 pods with real containers']],
    ['runtime: oci', 125, []],
    ['runtime: simulated', 200, []],
    ['count: 0', 200, []],
  ];
  for (const [nodes, maxPods, expected] of cases) {
    const source = `{ nodes: { ${nodes} }, flags: { kubelet: { max-pods: ${maxPods} } } }`;
    const layout = layoutOf({ ...parseClusterConfig(source, 'c'), dataDir });
    const said: string[] = [];
    await checkConfig(layout, layout, (line) => void said.push(line));
    t.strictSame(said, expected, source);
  }
});

void t.test('checkConfig refuses a podCidr that the controllers cannot divide among stock kubelets', async (t) => {
  const dataDir = t.testdir();
  for (const podCidr of ['10.244.0.0/25', 'fd01::/40']) {
    const source = `{ nodes: { count: 0 }, apiServer: { address: 192.0.2.1 }, network: { podCidr: '${podCidr}' } }`;
    const layout = layoutOf({ ...parseClusterConfig(source, 'c'), dataDir });
    await t.rejects(
      checkConfig(layout, layout, () => {}),
      { message: /^network\.podCidr: nodes cannot get ranges/ },
    );
  }
});

void t.test('checkConfig reports an edit of the kubeletConfig file until the node restarts', async (t) => {
  const dataDir = t.testdir({ 'k.yaml': 'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n' });
  const file = join(dataDir, 'k.yaml');
  const layout = layoutOf({ ...parseClusterConfig(`nodes: { kubeletConfig: '${file}' }`, 'c'), dataDir });
  const node = layout.nodes[0]!;
  for (const folder of [layout.runDir, node.dir]) mkdirSync(folder, { recursive: true });
  keepKubeletConfiguration(layout, node);
  noteStart(layout, node.name, process.pid, 0);
  appendFileSync(file, 'maxPods: 5\n');
  const said: string[] = [];
  await checkConfig(layout, layout, (line) => void said.push(line));
  t.match(said.pop(), /k\.yaml has changed/);
  keepKubeletConfiguration(layout, node);
  await checkConfig(layout, layout, (line) => void said.push(line));
  t.strictSame(said, []);
});

void t.test('a file that replicas read only at their start counts as edited until all of them restart', (t) => {
  const dataDir = t.testdir({ file: '', run: {} });
  const file = join(dataDir, 'file');
  const flag = (name: string, more = ''): string => `flags: { kube-apiserver: { ${name}: '${file}', ${more} } }`;
  const cases: [source: string, edited: string[]][] = [
    [flag('token-auth-file'), [file]],
    [flag('encryption-provider-config'), [file]],
    [`schedulerConfig: '${file}'`, [file]],
    [flag('encryption-provider-config', 'encryption-provider-config-automatic-reload: true'), []],
    [flag('authorization-config'), []],
    [flag('audit-log-path'), []],
  ];
  for (const [index, [source, edited]] of cases.entries()) {
    const layout = layoutOf({ ...parseClusterConfig(source, 'c'), dataDir });
    for (const { name } of layout.replicas) noteStart(layout, name, process.pid, 0);
    utimesSync(file, index, index);
    t.strictSame(editedFiles(layout.config, layout), [], 'the same content is no edit');
    writeFileSync(file, String(index));
    for (const { name } of layout.replicas) {
      t.strictSame(editedFiles(layout.config, layout), edited, source);
      noteStart(layout, name, process.pid, 0);
    }
    t.strictSame(editedFiles(layout.config, layout), []);
  }
  t.end();
});
