import t from 'tap';
import type { Node } from '../../../api/types/core-v1.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { planNodes } from './wanted-nodes.ts';

const wanted = (source: string) => parseClusterConfig(`nodes: {${source}}`, 'c').nodes;
const node = (name: string, labels = {}, annotations = {}, spec = {}): Node => ({
  metadata: { name, resourceVersion: '5', labels: { 'kuorum.dev/shared-volumes': 'true', ...labels }, annotations },
  spec,
});

void t.test('planNodes removes surplus nodes only if `kuorum up` manages them', (t) => {
  const ofFleet = { metadata: { name: 'node-60', annotations: { 'kuorum.dev/volumes-folder': '' } } };
  const ofUser = { metadata: { name: 'node-3', annotations: { 'kuorum.dev/volumes-folder': '/k/volumes' } } };
  const all = [node('node-1'), node('node-2'), ofFleet, ofUser, { metadata: { name: 'node-4' } }];
  t.strictSame(planNodes(wanted('count: 1'), all), [
    { do: 'remove', name: 'node-2' },
    { do: 'remove', name: 'node-60' },
  ]);
  t.end();
});

void t.test('planNodes updates the labels and taints that node groups set, and keeps all others', (t) => {
  const [foreign, old] = ['foreign', 'old'].map((key) => ({ key, effect: 'NoSchedule' }));
  const noted = { 'kuorum.dev/group-marks': 'disk,old:NoSchedule' };
  const before = node('node-1', { disk: 'hdd', own: 'x' }, noted, { taints: [foreign, old] });
  const groups = wanted('groups: [{nodes: 1, labels: {zone: a}, taints: [gpu:NoExecute]}]');
  const patch = {
    metadata: {
      resourceVersion: '5',
      labels: { disk: null, zone: 'a' },
      annotations: { 'kuorum.dev/group-marks': 'zone,gpu:NoExecute' },
    },
    spec: { taints: [foreign, { key: 'gpu', effect: 'NoExecute' }] },
  };
  t.strictSame(planNodes(groups, [before]), [{ do: 'patch', name: 'node-1', patch }]);
  t.strictSame(planNodes(groups, [node('node-1', { zone: 'a' }, patch.metadata.annotations, patch.spec)]), []);
  t.end();
});
