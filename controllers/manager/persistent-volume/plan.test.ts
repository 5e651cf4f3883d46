import t from 'tap';
import type { PersistentVolume, PersistentVolumeClaim } from '../../../api/types/core-v1.ts';
import type { StorageClass } from '../../../api/types/storage-v1.ts';
import {
  bindCompleted,
  boundByController,
  matchingVolume,
  provisionedBy,
  selectedNode,
  storageProvisioner,
} from '../../../api/volumes/binding.ts';
import { planClaim, planVolume, type StorageView } from './plan.ts';

interface Shape {
  annotations?: Record<string, string>;
  labels?: Record<string, string>;
  status?: object;
  [field: string]: unknown;
}
const claim = ({ annotations, status, ...spec }: Shape = {}): PersistentVolumeClaim => ({
  metadata: { name: 'c', namespace: 'ns', uid: 'u1', annotations },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, storageClassName: '', ...spec },
  status: { phase: 'Pending', ...status },
});
const volume = (name: string, { annotations, labels, status, ...spec }: Shape = {}): PersistentVolume => ({
  metadata: { name, annotations, labels },
  spec: {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    persistentVolumeReclaimPolicy: 'Retain',
    ...spec,
  },
  status: { phase: 'Available', ...status },
});
const classes: StorageClass[] = [
  { metadata: { name: 'now' }, provisioner: 'example.com/disk', volumeBindingMode: 'Immediate' },
  { metadata: { name: 'later' }, provisioner: 'example.com/disk', volumeBindingMode: 'WaitForFirstConsumer' },
  { metadata: { name: 'static' }, provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'Immediate' },
];
const view = (volumes: PersistentVolume[], defaultClass?: string): StorageView => ({
  volumes,
  volume: (name) => volumes.find(({ metadata }) => metadata?.name === name),
  storageClass: (name) => classes.find(({ metadata }) => metadata?.name === name),
  defaultClass,
});
const ref = (uid?: string, name = 'c') => ({ kind: 'PersistentVolumeClaim', namespace: 'ns', name, uid });
const bound = { [bindCompleted]: 'yes' };

void t.test('planClaim chooses the right volume for a claim', (t) => {
  const cases: [
    title: string,
    claim: PersistentVolumeClaim,
    volumes: PersistentVolume[],
    chosen: string | undefined,
  ][] = [
    [
      'the smallest volume that is large enough',
      claim(),
      [
        volume('big', { capacity: { storage: '5Gi' } }),
        volume('fits', { capacity: { storage: '2Gi' } }),
        volume('small', { capacity: { storage: '999Mi' } }),
      ],
      'fits',
    ],
    [
      'a volume of the claim’s storage class',
      claim({ storageClassName: 'now' }),
      [volume('none'), volume('own', { storageClassName: 'now' })],
      'own',
    ],
    ['no volume that lacks the access mode', claim({ accessModes: ['ReadWriteMany'] }), [volume('one')], undefined],
    ['no volume with another volume mode', claim({ volumeMode: 'Block' }), [volume('files')], undefined],
    [
      'a volume that matches the claim’s selector',
      claim({ selector: { matchLabels: { a: 'b' } } }),
      [volume('other'), volume('labelled', { labels: { a: 'b' } })],
      'labelled',
    ],
    ['no released volume', claim(), [volume('released', { status: { phase: 'Released' } })], undefined],
    [
      'a volume reserved for the claim, even a larger one',
      claim(),
      [volume('free'), volume('kept', { claimRef: ref(), capacity: { storage: '9Gi' } })],
      'kept',
    ],
    [
      'no volume reserved for another claim',
      claim(),
      [volume('kept', { claimRef: ref(undefined, 'other') })],
      undefined,
    ],
    ['no volume bound to an earlier claim of that name', claim(), [volume('old', { claimRef: ref('u0') })], undefined],
    ['the volume in volumeName', claim({ volumeName: 'b' }), [volume('a'), volume('b')], 'b'],
    [
      'no unreserved volume if the class is WaitForFirstConsumer',
      claim({ storageClassName: 'later' }),
      [volume('a', { storageClassName: 'later' })],
      undefined,
    ],
    [
      'the volume that the scheduler reserved for the claim',
      claim({ storageClassName: 'later' }),
      [volume('a', { storageClassName: 'later', claimRef: ref('u1') })],
      'a',
    ],
  ];
  for (const [title, wants, volumes, chosen] of cases) {
    const plan = planClaim(wants, view(volumes));
    t.equal(plan.volume?.metadata?.name, chosen, title);
    if (chosen !== undefined)
      t.hasStrict(plan.claim, { spec: { volumeName: chosen }, status: { phase: 'Bound' } }, title);
  }
  t.end();
});

void t.test('planClaim updates the volume and the claim as Kubernetes does, then plans no more writes', (t) => {
  const first = planClaim(claim(), view([volume('v')]));
  t.hasStrict(first, {
    volume: {
      metadata: { annotations: { [boundByController]: 'yes' } },
      spec: { claimRef: { kind: 'PersistentVolumeClaim', namespace: 'ns', name: 'c', uid: 'u1' } },
      status: { phase: 'Bound' },
    },
    claim: {
      metadata: { annotations: { [boundByController]: 'yes', [bindCompleted]: 'yes' } },
      spec: { volumeName: 'v' },
      status: { phase: 'Bound', accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } },
    },
  });
  const { volume: held, claim: holding } = first;
  if (!held || !holding) throw new Error('not bound');
  t.strictSame(planClaim(holding, view([held])), { volume: held, claim: holding });
  t.strictSame(planVolume(held, holding).volume, held);
  t.end();
});

void t.test('planClaim reports why a claim waits', (t) => {
  const cases: [PersistentVolumeClaim, PersistentVolume[], reason: string, message: RegExp, phase: string][] = [
    [
      claim(),
      [],
      'FailedBinding',
      /no persistent volumes available for this claim and no storage class is set/,
      'Pending',
    ],
    [claim({ storageClassName: 'none' }), [], 'ProvisioningFailed', /"none" not found/, 'Pending'],
    [claim({ storageClassName: 'static' }), [], 'ProvisioningFailed', /no volume plugin matched/, 'Pending'],
    [claim({ storageClassName: 'now' }), [], 'ExternalProvisioning', /'example.com\/disk'/, 'Pending'],
    [claim({ storageClassName: 'later' }), [], 'WaitForFirstConsumer', /^waiting for first consumer/, 'Pending'],
    [
      claim({ volumeName: 'v' }),
      [volume('v', { claimRef: ref('u2', 'd') })],
      'FailedBinding',
      /already bound/,
      'Pending',
    ],
    [
      claim({ volumeName: 'v' }),
      [volume('v', { capacity: { storage: '1Mi' } })],
      'VolumeMismatch',
      /too small/,
      'Pending',
    ],
    [claim({ volumeName: 'v', annotations: bound }), [], 'ClaimLost', /lost its PersistentVolume/, 'Lost'],
    [
      claim({ volumeName: 'v', annotations: bound }),
      [volume('v', { claimRef: ref('u2', 'd') })],
      'ClaimMisbound',
      /Two/,
      'Lost',
    ],
  ];
  for (const [wants, volumes, reason, message, phase] of cases) {
    t.match(planClaim(wants, view(volumes)), { event: { reason, message }, claim: { status: { phase } } }, reason);
  }
  const chosen = claim({ storageClassName: 'later', annotations: { [selectedNode]: 'n1' } });
  const asked = planClaim(chosen, view([])).claim?.metadata?.annotations;
  t.hasStrict(
    asked,
    { [storageProvisioner]: 'example.com/disk' },
    'a claim with a selected node gets the provisioner annotation',
  );
  const unclassed = planClaim(claim({ storageClassName: undefined }), view([], 'now'));
  t.equal(unclassed.claim?.spec?.storageClassName, 'now', 'a claim without a class gets the default class');
  t.end();
});

void t.test('planVolume derives a volume’s phase from its claim and its reclaim policy', (t) => {
  const held = (more: Shape = {}): PersistentVolume =>
    volume('v', { claimRef: ref('u1'), status: { phase: 'Bound' }, ...more });
  const dynamic = { annotations: { [provisionedBy]: 'example.com/disk' }, persistentVolumeReclaimPolicy: 'Delete' };
  const elsewhere = claim({ volumeName: 'w', annotations: bound });
  const cases: [string, PersistentVolume, PersistentVolumeClaim[], phase: string | undefined, event?: string][] = [
    ['new', volume('v', { status: { phase: 'Pending' } }), [], 'Available'],
    ['reserved for a claim', volume('v', { claimRef: ref(), status: { phase: 'Pending' } }), [], 'Available'],
    ['bound', held(), [claim({ volumeName: 'v', annotations: bound })], 'Bound'],
    ['about to be bound', held(), [claim()], undefined],
    ['its claim is gone, policy Retain', held(), [], 'Released'],
    ['its claim is gone, policy Delete: a provisioner will delete it', held(dynamic), [], 'Released'],
    [
      'its claim is gone, policy Delete: a CSI driver will delete it',
      held({ persistentVolumeReclaimPolicy: 'Delete', csi: { driver: 'd', volumeHandle: 'h' } }),
      [],
      'Released',
    ],
    [
      'its claim is gone, policy Delete, but it has no provisioner',
      held({ persistentVolumeReclaimPolicy: 'Delete' }),
      [],
      'Failed',
      'VolumeFailedDelete',
    ],
    [
      'its claim is gone, and a new claim has the same name',
      held(),
      [{ metadata: { name: 'c', uid: 'u2' } }],
      'Released',
    ],
    [
      'its claim is bound to another volume',
      held({ annotations: { [boundByController]: 'yes' } }),
      [elsewhere],
      'Available',
    ],
    ['provisioned for a claim that is bound to another volume', held(dynamic), [elsewhere], 'Released'],
  ];
  for (const [title, object, claims, phase, event] of cases) {
    const plan = planVolume(object, claims[0]);
    t.equal(plan.volume?.status?.phase, phase, title);
    t.equal(plan.event?.reason, event, title);
  }
  const freed = planVolume(held({ annotations: { [boundByController]: 'yes' } }), elsewhere).volume;
  t.equal(freed?.spec?.claimRef, undefined);
  t.end();
});

void t.test('planClaim sets the current attributes class only while it binds, and clears it for a lost claim', (t) => {
  const gold = volume('v', { claimRef: ref('u1'), volumeAttributesClassName: 'gold' });
  const status = { phase: 'Bound', currentVolumeAttributesClassName: 'silver' };
  const modified = claim({ annotations: bound, volumeName: 'v', status });
  const classOf = (one: PersistentVolumeClaim, volumes: PersistentVolume[]) =>
    planClaim(one, view(volumes)).claim?.status?.currentVolumeAttributesClassName;
  t.equal(classOf(claim({ volumeName: 'v' }), [gold]), 'gold');
  t.equal(classOf(modified, [gold]), 'silver');
  t.equal(classOf(modified, []), undefined);
  t.end();
});

void t.test('planClaim leaves volumes with more access modes to the claims that need them', (t) => {
  const shared = volume('shared', { accessModes: ['ReadWriteOnce', 'ReadWriteMany'] });
  const big = volume('big', { capacity: { storage: '5Gi' } });
  t.equal(planClaim(claim(), view([shared, big])).volume?.metadata?.name, 'big');
  t.equal(planClaim(claim(), view([big, shared])).volume?.metadata?.name, 'big');
  t.equal(planClaim(claim(), view([shared])).volume?.metadata?.name, 'shared');
  t.equal(matchingVolume(claim(), [big, shared], { node: {} }), shared, 'the scheduler compares only sizes');
  t.end();
});

void t.test('a reserved volume needs the access modes of its claim, but not the class', (t) => {
  const reserved = view([volume('v', { claimRef: ref(), storageClassName: 'now' })]);
  t.equal(planClaim(claim({ accessModes: ['ReadWriteMany'] }), reserved).claim?.status?.phase, 'Pending');
  t.equal(planClaim(claim(), reserved).claim?.status?.phase, 'Bound');
  const shared = claim({ accessModes: ['ReadWriteMany'] });
  t.ok(matchingVolume(shared, [volume('v', { claimRef: ref() })], { node: {} }), 'the scheduler ignores the modes');
  t.end();
});

void t.test('planClaim does not bind a named volume that is being deleted', (t) => {
  const deleted = { ...volume('v'), metadata: { name: 'v', deletionTimestamp: '2026-01-01T00:00:00Z' } };
  const plan = planClaim(claim({ volumeName: 'v' }), view([deleted]));
  t.hasStrict(plan, { claim: { status: { phase: 'Pending' } }, event: { reason: 'VolumeMismatch' } });
  t.end();
});
