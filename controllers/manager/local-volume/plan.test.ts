import t from 'tap';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import { isVolumeReachable, provisionedBy, selectedNode } from '../../../api/volumes/binding.ts';
import {
  blockVolumesAnnotation,
  localProvisioner,
  removalAnnotation,
  removalsOf,
  sharedVolumesLabel,
  volumesFolderAnnotation,
  volumesIdAnnotation,
} from '../../../api/volumes/local-volumes.ts';
import { planProvision, planRemoval, removerOf } from './plan.ts';

const uid = '0b0b0b0b-1111-4222-8333-444444444444';
const name = `pvc-${uid}`;
const claim = (spec: object = {}, node: string | undefined = 'n1'): PersistentVolumeClaim => ({
  metadata: { name: 'data', namespace: 'ns', uid, annotations: node ? { [selectedNode]: node } : {} },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, storageClassName: 's', ...spec },
});
const storageClass = {
  metadata: { name: 's' },
  provisioner: localProvisioner,
  volumeBindingMode: 'WaitForFirstConsumer',
};
const node = (annotations: Record<string, string>): Node => ({
  metadata: { name: 'n1', labels: { 'kubernetes.io/hostname': 'host-1' }, annotations },
});
const ready = node({ [volumesFolderAnnotation]: '/data/volumes', [volumesIdAnnotation]: 'id-1' });

void t.test('planProvision creates a hostPath volume on the selected node', (t) => {
  t.hasStrict(
    planProvision(claim(), storageClass, () => ready),
    {
      do: 'create',
      volume: {
        metadata: { name, annotations: { [volumesIdAnnotation]: 'id-1' } },
        spec: {
          capacity: { storage: '1Gi' },
          persistentVolumeReclaimPolicy: 'Delete',
          storageClassName: 's',
          claimRef: { namespace: 'ns', name: 'data', uid },
          hostPath: { path: `/data/volumes/${name}`, type: 'DirectoryOrCreate' },
          nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ values: ['host-1'] }] }] } },
        },
      },
    },
  );
  const cases: [string, PersistentVolumeClaim, Node | undefined, string][] = [
    ['a ReadWriteMany claim', claim({ accessModes: ['ReadWriteMany'] }), ready, 'refuse'],
    ['a block volume on a node without block support', claim({ volumeMode: 'Block' }), ready, 'refuse'],
    ['a claim with a selector', claim({ selector: {} }), ready, 'refuse'],
    ['a clone', claim({ dataSource: { kind: 'PersistentVolumeClaim', name: 'old' } }), ready, 'refuse'],
    ['a claim from a snapshot', claim({ dataSourceRef: { kind: 'VolumeSnapshot', name: 'old' } }), ready, 'refuse'],
    ['no node is selected yet', claim({}, ''), ready, 'wait'],
    ['a node that is gone', claim(), undefined, 'reschedule'],
    ['a node without a volumes folder', claim(), node({}), 'reschedule'],
  ];
  for (const [title, wants, there, expected] of cases) {
    t.equal(planProvision(wants, storageClass, () => there).do, expected, title);
  }
  t.end();
});

void t.test('planProvision makes a block volume if the node supports loop devices', (t) => {
  const able = node({ [volumesFolderAnnotation]: '/data/volumes', [blockVolumesAnnotation]: 'true' });
  const plan = planProvision(claim({ volumeMode: 'Block' }), storageClass, () => able);
  t.hasStrict(plan, { do: 'create', volume: { spec: { volumeMode: 'Block' } } });
  t.end();
});

void t.test('any node that shares the volumes folder can use or remove a volume in it', (t) => {
  const shares = (name: string): Node => {
    const labels = { [sharedVolumesLabel]: 'true' };
    return { metadata: { name, labels, annotations: { [volumesFolderAnnotation]: '/shared' } } };
  };
  const plan = planProvision(claim({ accessModes: ['ReadWriteMany'] }), storageClass, () => shares('n1'));
  if (plan.do !== 'create') throw new Error(plan.do);
  t.equal(plan.volume.spec?.hostPath?.path, `/shared/${name}`);
  t.ok(isVolumeReachable(plan.volume, shares('n2')));
  t.notOk(isVolumeReachable(plan.volume, ready));
  t.equal(removerOf(plan.volume, [ready, shares('n2')])?.metadata?.name, 'n1', 'the selected node removes the volume');
  t.equal(removerOf(plan.volume, [shares('n2')])?.metadata?.name, 'n2', 'or another node, if the selected one is gone');
  t.equal(removerOf(plan.volume, ['n3', 'n2', 'n4'].map(shares))?.metadata?.name, 'n2', 'always the same other node');
  t.equal(removerOf(plan.volume, []), undefined);
  t.end();
});

void t.test('planRemoval deletes a volume only after its node has removed the folder', (t) => {
  const volume = (phase: string, persistentVolumeReclaimPolicy = 'Delete'): PersistentVolume => ({
    metadata: { name, annotations: { [provisionedBy]: localProvisioner, [selectedNode]: 'n1' } },
    spec: { persistentVolumeReclaimPolicy },
    status: { phase },
  });
  const asked = (value: string): Node => node({ [removalAnnotation(name)]: value });
  const cases: [string, PersistentVolume, Node | undefined, string][] = [
    ['in use', volume('Bound'), ready, 'none'],
    ['retained', volume('Released', 'Retain'), ready, 'none'],
    ['a volume of another provisioner', { ...volume('Released'), metadata: { name } }, ready, 'none'],
    ['released', volume('Released'), ready, 'ask-node'],
    ['the node was asked to remove the folder', volume('Released'), asked('remove'), 'wait'],
    ['the node has removed the folder', volume('Released'), asked('removed'), 'delete'],
    ['the node is gone', volume('Released'), undefined, 'delete'],
  ];
  for (const [title, object, there, expected] of cases) t.equal(planRemoval(object, there), expected, title);
  t.end();
});

void t.test('removalsOf refuses names that escape the folder', (t) => {
  const names = [name, '..', 'pvc-..', `${name}/..`, `x${name}`];
  const annotations = Object.fromEntries(names.map((each) => [removalAnnotation(each), 'remove']));
  t.strictSame(removalsOf(annotations, 'remove'), [name]);
  t.strictSame(removalsOf(annotations, 'removed'), []);
  t.end();
});
