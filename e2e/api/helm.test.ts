/** Installs, upgrades, tests, rolls back and removes a chart, with each version of Helm on this machine. */
import { join } from 'node:path';
import t from 'tap';
import { writeHelmChart } from '../testing/upstream/helm-chart.ts';
import { kubectlBinaries, startCluster } from '../../testing/local-cluster.ts';
import { findPeer } from '../../testing/peers.ts';
import { createNamespace, ShellSession, untilMatches, type Step } from '../testing/shell-session.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const [kubectl = ''] = kubectlBinaries();
const helms = ['helm', 'helm-3', 'helm-4'].flatMap((name) => {
  const path = findPeer(name);
  return path === undefined ? [] : [{ name, path }];
});
const skip = (helms.length === 0 && 'helm not installed') || (kubectl === '' && 'kubectl not installed');

/** Polls, because Helm waits only for the ReplicaSet, and the Deployment's ready count follows a moment later. */
const readyLike = (pattern: string): string => untilMatches('kubectl get deploy shop -o wide', pattern);

/** `chart` is the path of the chart */
const steps = (chart: string): readonly Step[] => [
  [`helm lint ${chart}`, /1 chart\(s\) linted, 0 chart\(s\) failed/],
  [`helm install shop ${chart} --wait --timeout 150s`, /STATUS: deployed\nREVISION: 1[^]*Open shop\./],
  [readyLike('shop +2/2'), /shop/],
  ['kubectl get widget shop -o jsonpath={.spec.size}', /^2$/],
  ['kubectl get configmap shop -o jsonpath={.data}', /"found":"Active"[^]*"v1\.37\./],
  ['kubectl get pod shop-migration', /Completed/],
  ['helm list', /shop\s+\S+\s+1\s[^]*deployed\s+shop-0\.1\.0\s+1\.0/],
  ['helm status shop', /STATUS: deployed/],
  // retry, because an object's status may change between the two reads of a diff
  ['until helm get manifest shop | kubectl diff -f - > $HOME/diff; do sleep 0.5; done; echo the same', /^the same$/],
  [`helm upgrade shop ${chart} --set replicas=3,image=nginx:2 --wait --timeout 150s`, /REVISION: 2/],
  [readyLike('shop +3/3.*nginx:2'), /shop/],
  ['kubectl get widget shop -o jsonpath={.spec.size}', /^3$/],
  ['helm history shop', /1\s.*superseded[^]*2\s.*deployed/],
  ['helm test shop --logs --timeout 150s', /Phase: +Succeeded[^]*it answers/],
  { line: `helm upgrade shop ${chart} --set migration=false --timeout 150s`, fails: /pre-upgrade hooks failed/ },
  { line: `helm upgrade shop ${chart} --set replicas=0 --timeout 150s`, fails: /should be greater than or equal to 1/ },
  ['helm rollback shop 1 --wait --timeout 150s', /Rollback was a success/],
  [readyLike('shop +2/2.*nginx:1'), /shop/],
  ['helm history shop', /5\s.*deployed.*Rollback to 1/],
  [
    `helm template other ${chart} --no-hooks --validate | kubectl apply --dry-run=server -f -`,
    /other created \(server dry run\)/,
  ],
  [`helm upgrade --install second ${chart} --dry-run=server`, /kind: Widget/],
  ['helm uninstall shop --wait --timeout 150s', /release "shop" uninstalled/],
  ['kubectl get deploy,svc,ingress,widget,role,rolebinding 2>&1', /No resources found/],
  ['helm list -q && kubectl get secrets 2>&1', /^No resources found/],
  ['kubectl get crd widgets.shop.example.com', /widgets/],
];

void t.test('Helm installs, upgrades, tests, rolls back and removes a chart', { skip }, async (t) => {
  const cluster = await startCluster({ replicas: 1, nodes: 1, lease: '60s' });
  t.teardown(() => cluster.destroy());
  const chart = join(cluster.dataDir, 'shop');
  writeHelmChart(chart);
  for (const { name, path } of helms) {
    await t.test(name, async (t) => {
      const options = { kubeconfig: cluster.kubeconfig, home: cluster.dataDir, kubectl };
      const session = new ShellSession({ ...options, programs: { helm: path }, namespace: name });
      await createNamespace(session, name);
      await session.play(t, steps(chart));
    });
  }
});
