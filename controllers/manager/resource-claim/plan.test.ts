import t from 'tap';
import { claimFinalizer } from '../../../api/pods/pod-resource-claims.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { ResourceClaim } from '../../../api/types/resource-v1.ts';
import { claimFromTemplate, isLeftOver, planClaim } from './plan.ts';

const podOf = (name: string, more: Partial<Pod> = {}): Pod => ({
  metadata: { name, namespace: 'n', uid: name },
  ...more,
});
const consumer = (uid: string) => ({ resource: 'pods', name: uid, uid });
const claimOf = (uids: string[], isAllocated = true, metadata: ResourceClaim['metadata'] = {}): ResourceClaim => ({
  metadata: { name: 'c', finalizers: isAllocated ? [claimFinalizer] : [], ...metadata },
  status: { reservedFor: uids.map(consumer), allocation: isAllocated ? {} : undefined },
});

void t.test('claimFromTemplate makes a claim that the pod owns', (t) => {
  const template = { spec: { metadata: { labels: { a: 'b' } }, spec: { devices: { requests: [{ name: 'gpu' }] } } } };
  t.hasStrict(claimFromTemplate(podOf('web'), { name: 'gpu', resourceClaimTemplateName: 't' }, template), {
    metadata: {
      generateName: 'web-gpu-',
      namespace: 'n',
      labels: { a: 'b' },
      annotations: { 'resource.kubernetes.io/pod-claim-name': 'gpu' },
      ownerReferences: [{ kind: 'Pod', uid: 'web', controller: true }],
    },
    spec: template.spec.spec,
  });
  const long = claimFromTemplate(podOf('p'.repeat(60)), { name: 'q'.repeat(20) }, template).metadata?.generateName;
  t.equal(long, `${'p'.repeat(41)}-${'q'.repeat(13)}`, 'the pod name and the claim name are both shortened');
  t.end();
});

void t.test('planClaim deallocates the devices when the last consumer is gone', (t) => {
  t.equal(planClaim(claimOf(['a']), [consumer('a')]), undefined);
  t.equal(planClaim(claimOf([]), []), undefined, 'not reserved yet');
  t.strictSame(planClaim(claimOf(['a', 'b']), [consumer('b')]), {
    status: { reservedFor: [consumer('b')], allocation: {} },
    release: false,
  });
  t.strictSame(planClaim(claimOf(['a']), []), { status: { reservedFor: [], allocation: undefined }, release: true });
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  t.match(planClaim(claimOf([], true, { deletionTimestamp }), []), { status: Object, release: true }, 'deleted');
  t.equal(planClaim(claimOf(['a'], true, { deletionTimestamp }), [consumer('a')]), undefined, 'deleted, but used');
  t.end();
});

void t.test('isLeftOver finds claims of pods that have ended', (t) => {
  const owned = claimOf([], false, {
    ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'a', uid: 'a', controller: true }],
  });
  t.notOk(isLeftOver(owned, podOf('a')));
  t.notOk(isLeftOver(owned, undefined));
  t.notOk(isLeftOver(claimOf([]), podOf('a', { status: { phase: 'Failed' } })), 'not created for a pod');
  t.ok(isLeftOver(owned, podOf('a', { status: { phase: 'Succeeded' } })));
  t.ok(isLeftOver(owned, podOf('b')), 'the owner was replaced by a pod of the same name');
  t.end();
});
