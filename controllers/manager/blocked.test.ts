/** A controller that waits for another object must continue when that object changes, without any other event. */
import t from 'tap';
import { localProvisioner, volumesFolderAnnotation } from '../../api/volumes/local-volumes.ts';
import { selectedNode, storageProvisioner } from '../../api/volumes/binding.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import * as refs from '../../client/resources.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { controllerOf } from '../../client/types.ts';
import { eventually } from '../../testing/eventually.ts';
import { startCluster, template } from './testing/cluster.ts';

type Cluster = Awaited<ReturnType<typeof startCluster>>;

interface Case {
  readonly controller: string;
  block(cluster: Cluster): void;
  unblock(cluster: Cluster): unknown;
  isDone(cluster: Cluster): boolean;
}

const { pods, jobs, persistentVolumeClaims: claims, persistentVolumes: volumes } = refs;
const selector = { matchLabels: { app: 'web' } };
const volumeClaimTemplates = [{ metadata: { name: 'data' } }];
const set = {
  metadata: { name: 'web' },
  spec: { replicas: 1, selector, template: template('i'), volumeClaimTemplates },
};
const owner = (kind: string, name: string, uid = 'u') => [{ apiVersion: 'apps/v1', kind, name, uid, controller: true }];
const hasOwnPod = ({ list }: Cluster): boolean => list(pods).some((pod) => controllerOf(pod));
const year = new Date(systemClock.nowMs()).getUTCFullYear();
const yearlyJob = `yearly-${Date.UTC(year, 0) / 60_000}`;

const cases: Record<string, Case> = {
  'an ephemeral volume whose claim name is taken': {
    controller: 'ephemeral-volume-controller',
    block({ create }) {
      create(claims, { metadata: { name: 'p-v' }, spec: {} });
      create(pods, {
        metadata: { name: 'p' },
        spec: { volumes: [{ name: 'v', ephemeral: { volumeClaimTemplate: { spec: {} } } }] },
      });
    },
    unblock: ({ client }) => client.resource(claims).delete('p-v', 'default'),
    isDone: ({ list }) => list(claims).some((claim) => controllerOf(claim)),
  },
  'a StatefulSet whose pod name is taken': {
    controller: 'statefulset-controller',
    block({ create }) {
      create(pods, { metadata: { name: 'web-0' }, spec: {} });
      create(refs.statefulSets, set);
    },
    unblock: ({ client }) => client.resource(pods).delete('web-0', 'default', { gracePeriodSeconds: 0 }),
    isDone: hasOwnPod,
  },
  'a StatefulSet whose claim belongs to an earlier pod': {
    controller: 'statefulset-controller',
    block({ create }) {
      const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: 'web-0', uid: 'old' }];
      create(claims, { metadata: { name: 'data-web-0', ownerReferences }, spec: {} });
      create(refs.statefulSets, set);
    },
    unblock: ({ patch }) => patch(claims, 'data-web-0', { metadata: { ownerReferences: null } }),
    isDone: hasOwnPod,
  },
  'a pending pod of a StatefulSet whose claim is deleted': {
    controller: 'statefulset-controller',
    block({ create }) {
      create(claims, { metadata: { name: 'data-web-0' }, spec: {} });
      create(pods, { metadata: { name: 'web-0', labels: { app: 'web' } }, spec: {}, status: { phase: 'Pending' } });
      create(refs.statefulSets, { ...set, spec: { ...set.spec, updateStrategy: { type: 'OnDelete' } } });
    },
    unblock: ({ client }) => client.resource(claims).delete('data-web-0', 'default'),
    isDone: ({ list }) => list(claims).some(({ metadata }) => metadata?.labels),
  },
  'a CronJob whose Job name is taken': {
    controller: 'cronjob-controller',
    block({ create }) {
      create(jobs, { metadata: { name: yearlyJob }, spec: {} });
      const status = { lastScheduleTime: `${year - 1}-01-01T00:00:00Z` };
      create(refs.cronJobs, {
        metadata: { name: 'yearly' },
        spec: { schedule: '@yearly', timeZone: 'UTC', jobTemplate: {} },
        status,
      });
    },
    unblock: ({ client }) => client.resource(jobs).delete(yearlyJob, 'default'),
    isDone: ({ list }) => list(jobs).some((job) => controllerOf(job)),
  },
  'a resumed CronJob whose old Job cannot be deleted': {
    controller: 'cronjob-controller',
    block({ server, create }) {
      server.intercept = (method) => (method === 'DELETE' ? new FakeStatus(403, 'Forbidden', 'denied') : undefined);
      create(jobs, {
        metadata: { name: 'old', ownerReferences: owner('CronJob', 'yearly') },
        status: { conditions: [{ type: 'Failed', status: 'True' }] },
      });
      create(refs.cronJobs, {
        metadata: { name: 'yearly', uid: 'u' },
        spec: { schedule: '@yearly', timeZone: 'UTC', jobTemplate: {}, failedJobsHistoryLimit: 0, suspend: true },
        status: { lastScheduleTime: `${year - 1}-01-01T00:00:00Z` },
      });
    },
    unblock: ({ patch }) => patch(refs.cronJobs, 'yearly', { spec: { suspend: false } }),
    isDone: ({ list }) => list(jobs).length === 2,
  },
  'a root CA ConfigMap that a client creates first': {
    controller: 'root-ca-certificate-publisher-controller',
    block({ server, create }) {
      server.intercept = (method, path) => {
        if (method === 'POST' && path.endsWith('/default/configmaps'))
          create(refs.configMaps, { metadata: { name: 'kube-root-ca.crt' } });
        return undefined;
      };
    },
    unblock() {},
    isDone: ({ list }) => list(refs.configMaps)[0]?.data?.['ca.crt'] === 'CA',
  },
  'an attachment whose claim is missing': {
    controller: 'persistentvolume-attach-detach-controller',
    block({ create }) {
      const annotations = { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' };
      create(refs.nodes, { metadata: { name: 'n1', annotations } });
      create(volumes, { metadata: { name: 'pv' }, spec: { csi: { driver: 'disks', volumeHandle: 'v' } } });
      create(pods, {
        metadata: { name: 'p' },
        spec: { nodeName: 'n1', volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }] },
      });
    },
    unblock: ({ create }) => create(claims, { metadata: { name: 'c' }, spec: { volumeName: 'pv' } }),
    isDone: ({ store }) => store.list(refs.volumeAttachments, '').length > 0,
  },
  'a local volume whose StorageClass is missing': {
    controller: 'local-volume-provisioner-controller',
    block({ create }) {
      create(refs.nodes, { metadata: { name: 'n1', annotations: { [volumesFolderAnnotation]: '/v' } } });
      const annotations = { [storageProvisioner]: localProvisioner, [selectedNode]: 'n1' };
      create(claims, { metadata: { name: 'c', annotations }, spec: { storageClassName: 'local' } });
    },
    unblock: ({ create }) =>
      create(refs.storageClasses, { metadata: { name: 'local' }, provisioner: localProvisioner }),
    isDone: ({ store }) => store.list(volumes, '').length > 0,
  },
  'a disruption budget whose pod has a missing owner': {
    controller: 'disruption-controller',
    block({ create }) {
      create(pods, {
        metadata: { name: 'p', labels: { app: 'web' }, ownerReferences: owner('StatefulSet', 'web') },
        spec: {},
      });
      create(refs.podDisruptionBudgets, { metadata: { name: 'b' }, spec: { selector, maxUnavailable: 1 } });
    },
    unblock: ({ create }) => create(refs.statefulSets, { ...set, metadata: { name: 'web', uid: 'u' } }),
    isDone: ({ list }) => list(refs.podDisruptionBudgets)[0]?.status?.expectedPods === 1,
  },
};

t.jobs = Object.keys(cases).length;
for (const [name, each] of Object.entries(cases)) {
  void t.test(`the controller continues: ${name}`, async (t) => {
    const cluster = await startCluster(t, { controllers: [each.controller], leaderElect: false });
    each.block(cluster);
    // some controllers wait silently, so there is no state to wait for
    await sleep(700);
    await each.unblock(cluster);
    await eventually('the work is done', () => each.isDone(cluster));
    t.pass('the work is done');
  });
}
