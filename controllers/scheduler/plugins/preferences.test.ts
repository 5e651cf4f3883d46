import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import * as refs from '../../../client/resources.ts';
import type { KubeObject } from '../../../client/types.ts';
import type { Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { chooseNode } from '../choose-node.ts';
import { ClusterCache } from '../cache/cluster-cache.ts';
import { podInfoOf } from '../cache/pod-info.ts';
import { StoredObjects } from '../testing/stored-objects.ts';
import { podTopologySpreadScore } from './pod-topology-spread.ts';

const names = ['n1', 'n2', 'n3'];

/** Schedules the pod with many random seeds, and returns all nodes that were chosen. */
function choicesFor(spec: Partial<PodSpec>, add: (stored: StoredObjects) => void): string[] {
  const stored = new StoredObjects();
  add(stored);
  const cache = new ClusterCache(stored.listers);
  for (const name of names)
    cache.setNode({ metadata: { name, labels: { host: name } }, status: { allocatable: { pods: '9' } } });
  const pod = podInfoOf({
    metadata: { name: 'p', namespace: 'd', uid: 'p' },
    spec: { containers: [{ name: 'c', image: 'i' }], ...spec },
  });
  const choices = Array.from({ length: 20 }, (_, i) => chooseNode(pod, cache, { random: seededRandom(i) }).node?.name);
  return [...new Set(choices.map(String))].sort();
}

void t.test('new volumes go to the node where their driver has the most free capacity', (t) => {
  const claims = ['a', 'b'].map((name) => ({
    metadata: { name, namespace: 'd' },
    spec: { storageClassName: 'fast', resources: { requests: { storage: '10Gi' } } },
  }));
  const volumes = claims.map(({ metadata: { name } }) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const choices = choicesFor({ volumes }, (stored) => {
    stored.add(refs.persistentVolumeClaims, ...claims);
    const storageClass = { metadata: { name: 'fast' }, provisioner: 'disk.example.com' };
    stored.add(refs.storageClasses, { ...storageClass, volumeBindingMode: 'WaitForFirstConsumer' } as KubeObject);
    stored.add(refs.csiDrivers, {
      metadata: { name: 'disk.example.com' },
      spec: { storageCapacity: true },
    } as KubeObject);
    for (const [i, capacity] of ['30Gi', '90Gi', '40Gi'].entries()) {
      const place = { storageClassName: 'fast', nodeTopology: { matchLabels: { host: names[i] } } };
      stored.add(refs.csiStorageCapacities, {
        metadata: { name: `c${i}`, namespace: 'd' },
        capacity,
        ...place,
      } as KubeObject);
    }
  });
  t.strictSame(choices, ['n2']);
  t.end();
});

void t.test('a pod prefers the node that satisfies the first subrequest of its claim’s firstAvailable', (t) => {
  const claim = { metadata: { name: 'gpu', namespace: 'd', uid: 'c' } };
  const firstAvailable = ['large', 'small'].map((name) => ({ name, deviceClassName: name }));
  const choices = choicesFor({ resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] }, (stored) => {
    stored.add(refs.resourceClaims, {
      ...claim,
      spec: { devices: { requests: [{ name: 'r', firstAvailable }] } },
    } as KubeObject);
    for (const name of ['large', 'small']) {
      const selectors = [{ cel: { expression: `device.attributes["x.io"].kind == "${name}"` } }];
      stored.add(refs.deviceClasses, { metadata: { name }, spec: { selectors } } as KubeObject);
    }
    for (const [i, kind] of ['small', 'small', 'large'].entries()) {
      const pool = { name: `p${i}`, generation: 1, resourceSliceCount: 1 };
      const devices = [{ name: 'd', attributes: { kind: { string: kind } } }];
      stored.add(refs.resourceSlices, {
        metadata: { name: `s${i}` },
        spec: { driver: 'x.io', nodeName: names[i], pool, devices },
      } as KubeObject);
    }
  });
  t.strictSame(choices, ['n3']);
  t.end();
});

void t.test('default topology spreading counts nodes without a zone label as one extra zone', (t) => {
  const stored = new StoredObjects();
  stored.add(refs.services, {
    metadata: { name: 's', namespace: 'd' },
    spec: { selector: { app: 'a' } },
  } as KubeObject);
  const cache = new ClusterCache(stored.listers);
  const zone = 'topology.kubernetes.io/zone';
  for (const [name, own] of Object.entries({ a: 'z1', b: 'z1', c: 'z2', d: undefined }))
    cache.setNode({ metadata: { name, labels: { 'kubernetes.io/hostname': name, ...(own && { [zone]: own }) } } });
  const podOf = (name: string, nodeName?: string): Pod => ({
    metadata: { name, namespace: 'd', uid: name, labels: { app: 'a' } },
    spec: { nodeName, containers: [{ name: 'c', image: 'i' }] },
  });
  for (let i = 0; i < 10; i++) cache.setPod(podOf(`p${i}`, 'b'));
  const plugin = podTopologySpreadScore();
  const state = plugin.prepareScore(podInfoOf(podOf('new')), cache, cache.nodes)!;
  // a constraint scores pods × ln(domains + 2) + maxSkew - 1. Zone: 10 × ln(3 + 2) + 5 - 1. Host: 0 + 3 - 1
  t.equal(plugin.score(state, cache.nodeNamed('a')!), 22);
  t.end();
});
