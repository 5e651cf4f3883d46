import t from 'tap';
import { sleep } from '../../base/clock.ts';
import * as refs from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient } from '../../client/types.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { startControllersAlone } from './controllers-alone.ts';

const {
  configMaps,
  deployments,
  endpoints,
  endpointSlices,
  namespaces,
  nodes,
  pods,
  replicaSets,
  serviceAccounts,
  services,
} = refs;
const web = (image: string) => ({
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    replicas: 3,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'c', image, ports: [{ name: 'http', containerPort: 8080 }] }] },
    },
  },
});

void t.test('controllers roll out, roll back and delete a Deployment', async (test) => {
  const { admin, list, runPods } = await startControllersAlone(test);
  await admin.resource(nodes).create({
    metadata: { name: 'n1' },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  });
  const client = admin.resource(deployments);
  await client.create(web('web:1'));
  const settled = (image: string, replicas: number) => async (): Promise<boolean> => {
    await runPods();
    const { status, metadata } = await client.get('web', 'default');
    const all = await list(pods);
    return (
      status?.availableReplicas === replicas &&
      status.updatedReplicas === replicas &&
      status.replicas === replicas &&
      status.observedGeneration === metadata?.generation &&
      all.length === replicas &&
      all.every((pod: Pod) => pod.spec?.containers[0]?.image === image)
    );
  };
  await eventually('3 pods are available', settled('web:1', 3));
  await eventually('the rollout is reported complete', async () => {
    const conditions = (await client.get('web', 'default')).status?.conditions ?? [];
    return conditions.find((c) => c.type === 'Progressing')?.reason === 'NewReplicaSetAvailable';
  });
  const image = (name: string) => ({ spec: { template: { spec: { containers: [{ name: 'c', image: name }] } } } });
  await client.patch('web', 'strategic', image('web:2'), 'default');
  await eventually('the new image is rolled out', settled('web:2', 3));
  await client.patch('web', 'merge', { spec: { replicas: 5 } }, 'default');
  await eventually('it is scaled to 5 pods', settled('web:2', 5));
  await client.patch('web', 'strategic', image('web:1'), 'default');
  await eventually('rolled back', settled('web:1', 5));
  const sets = await list(replicaSets);
  test.equal(sets.length, 2);
  const revisions = sets.map((set) => set.metadata?.annotations?.['deployment.kubernetes.io/revision']);
  test.strictSame(new Set(revisions), new Set(['2', '3']));
  const versions = async (): Promise<string> => {
    const objects = [...(await list(deployments)), ...(await list(replicaSets)), ...(await list(pods))];
    return objects.map((object) => object.metadata?.resourceVersion ?? '').join();
  };
  await eventually('no writes when nothing changes', async () => {
    const before = await versions();
    await sleep(700);
    return (await versions()) === before;
  });
  await client.delete('web', 'default', { propagationPolicy: 'Background' });
  await eventually('its ReplicaSets and pods are garbage collected', async () => {
    await runPods();
    return (await list(replicaSets)).length + (await list(pods)).length === 0;
  });
});

void t.test('controllers maintain endpoints, service accounts and namespaces', async (test) => {
  const { admin, list, exists, runPods } = await startControllersAlone(test);
  await eventually('the default service account exists', () => exists(serviceAccounts, 'default'));
  await eventually('the root CA is published', () => exists(configMaps, 'kube-root-ca.crt'));
  await admin
    .resource(nodes)
    .create({ metadata: { name: 'n1' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
  await admin.resource(services).create({
    metadata: { name: 'web', namespace: 'default' },
    spec: { selector: { app: 'web' }, ports: [{ name: 'web', port: 80, targetPort: 'http' }] },
  });
  await admin.resource(deployments).create(web('web:1'));
  await eventually('the Service has 3 ready endpoints', async () => {
    await runPods();
    const slices = (await list(endpointSlices)).filter(
      (s) => s.metadata?.labels?.['kubernetes.io/service-name'] === 'web',
    );
    const addresses = (await list(endpoints)).find((e) => e.metadata?.name === 'web')?.subsets?.[0]?.addresses ?? [];
    return (
      slices.flatMap((s) => s.endpoints ?? []).filter((e) => e.conditions?.ready).length === 3 && addresses.length === 3
    );
  });
  const spaces = admin.resource(namespaces);
  await spaces.create({ metadata: { name: 'team' } });
  await eventually('the new namespace has a service account', () => exists(serviceAccounts, 'default', 'team'));
  await admin.resource(configMaps).create({ metadata: { name: 'x', namespace: 'team' } });
  await spaces.delete('team');
  await eventually('the namespace is gone', async () => !(await exists(namespaces, 'team')));
  test.notOk(await exists(configMaps, 'x', 'team'));

  await admin.resource(deployments).delete('web', 'default', { propagationPolicy: 'Foreground' });
  await eventually('foreground deletion ends', async () => {
    await runPods();
    return !(await exists(deployments, 'web')) && (await list(pods)).length === 0;
  });
});

/** Acts as a CSI driver's external-resizer: modifies each volume whose claim names a new VolumeAttributesClass. */
async function modifyVolumes(admin: KubeClient, modifyVolume: (id: string, parameters: object) => void): Promise<void> {
  for (const claim of (await admin.resource(refs.persistentVolumeClaims).list()).items) {
    const { name = '', namespace } = claim.metadata ?? {};
    const target = claim.spec?.volumeAttributesClassName;
    if (!target || claim.status?.phase !== 'Bound' || claim.status.currentVolumeAttributesClassName === target)
      continue;
    const { parameters = {} } = await admin.resource(refs.volumeAttributesClasses).get(target);
    const setStatus = (status: object): Promise<unknown> =>
      admin.resource(refs.persistentVolumeClaims).patch(name, 'merge', { status }, namespace, 'status');
    await setStatus({ modifyVolumeStatus: { status: 'InProgress', targetVolumeAttributesClassName: target } });
    const volume = await admin.resource(refs.persistentVolumes).get(claim.spec?.volumeName ?? '');
    modifyVolume(volume.spec?.csi?.volumeHandle ?? '', parameters);
    const spec = { volumeAttributesClassName: target };
    await admin.resource(refs.persistentVolumes).patch(volume.metadata?.name ?? '', 'merge', { spec });
    await setStatus({ modifyVolumeStatus: null, currentVolumeAttributesClassName: target });
  }
}

void t.test('a CSI driver changes the attributes of a volume when its claim names another class', async (t) => {
  const { admin, exists } = await startControllersAlone(t);
  const classes = admin.resource(refs.volumeAttributesClasses);
  for (const [name, iops] of [
    ['silver', '100'],
    ['gold', '900'],
  ]) {
    await classes.create({ metadata: { name }, driverName: 'disks', parameters: { iops: iops ?? '' } });
  }
  const shared = { accessModes: ['ReadWriteOnce'], storageClassName: 'disks', volumeAttributesClassName: 'silver' };
  const claims = admin.resource(refs.persistentVolumeClaims);
  await admin.resource(refs.persistentVolumes).create({
    metadata: { name: 'v' },
    spec: { ...shared, capacity: { storage: '1Gi' }, csi: { driver: 'disks', volumeHandle: 'disk-7' } },
  });
  const resources = { requests: { storage: '1Gi' } };
  await claims.create({ metadata: { name: 'c' }, spec: { ...shared, resources } }, 'default');
  const current = async () => (await claims.get('c', 'default')).status?.currentVolumeAttributesClassName;
  await eventually('the claim is bound', async () => (await current()) === 'silver');

  const calls: unknown[] = [];
  const drive = (): Promise<void> => modifyVolumes(admin, (id, parameters) => calls.push([id, parameters]));
  await drive();
  t.strictSame(calls, [], 'no driver calls yet');
  await claims.patch('c', 'merge', { spec: { volumeAttributesClassName: 'gold' } }, 'default');
  await drive();
  t.strictSame(calls, [['disk-7', { iops: '900' }]]);
  t.hasStrict(await claims.get('c', 'default'), {
    status: { phase: 'Bound', currentVolumeAttributesClassName: 'gold' },
  });
  t.notOk((await claims.get('c', 'default')).status?.modifyVolumeStatus);

  await classes.delete('gold');
  await classes.delete('silver');
  await eventually('the former class is deleted', async () => !(await exists(refs.volumeAttributesClasses, 'silver')));
  t.ok(await exists(refs.volumeAttributesClasses, 'gold'), 'the class in use is kept');
});
