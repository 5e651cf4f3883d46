import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { DeviceTaintRule, ResourceClaim } from '../../../api/types/resource-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { deviceTaintRules, pods, resourceClaims } from '../../../client/resources.ts';
import type { ControllerContext } from '../controller-context.ts';
import { FakeInformers } from '../testing/fake-informers.ts';
import { DeviceTaintEvictor } from './controller.ts';

const pod: Pod = {
  metadata: { name: 'p', namespace: 'n', uid: 'p' },
  spec: { nodeName: 'n1', containers: [], resourceClaims: [{ name: 'gpu', resourceClaimName: 'c' }] },
};
const tolerations = [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 3600 }];
const claim: ResourceClaim = {
  metadata: { name: 'c', namespace: 'n' },
  status: {
    allocation: { devices: { results: [{ request: 'r', driver: 'd', pool: 'pool', device: 'gpu-1', tolerations }] } },
    reservedFor: [{ resource: 'pods', name: 'p', uid: 'p' }],
  },
};
const rule: DeviceTaintRule = {
  metadata: { name: 'rule', uid: 'rule', generation: 1 },
  spec: {
    deviceSelector: { driver: 'd' },
    taint: { key: 'broken', effect: 'NoExecute', timeAdded: new Date().toISOString() },
  },
};

const ends: Record<string, (informers: FakeInformers) => void> = {
  'is deleted': (informers) => informers.delete(pods, pod),
  finishes: (informers) => informers.set(pods, { ...pod, status: { phase: 'Succeeded' } }),
  'loses its claim': (informers) => informers.delete(resourceClaims, claim),
};

for (const [title, end] of Object.entries(ends)) {
  void t.test(`a rule stops reporting an eviction in progress when the last affected pod ${title}`, async (t) => {
    const informers = new FakeInformers();
    const written: (string | undefined)[] = [];
    const updateStatus = async ({ status }: DeviceTaintRule) => written.push(status?.conditions?.[0]?.status);
    const client = { resource: () => ({ updateStatus }) };
    const context = { client, clock: systemClock, informers, recorder: () => ({ event() {} }) };
    const reported: string[] = [];
    const evictor = new DeviceTaintEvictor(context as unknown as ControllerContext, (name) => reported.push(name));
    const settle = async (): Promise<void> => {
      await evictor.syncPod('n/p');
      for (const name of reported.splice(0)) await evictor.syncRule(name);
    };
    informers.set(deviceTaintRules, rule);
    informers.set(resourceClaims, claim);
    informers.set(pods, pod);
    await settle();
    end(informers);
    await settle();
    t.strictSame(written, ['True', 'False']);
  });
}

void t.test('deleting a pod that is not being evicted does not make the controller list the rules', async (t) => {
  const informers = new FakeInformers();
  const context = { client: { resource() {} }, clock: systemClock, informers, recorder() {} };
  const { rules } = new DeviceTaintEvictor(context as unknown as ControllerContext, () => {});
  const lists = t.capture(rules.lister, 'list', () => []);
  informers.set(pods, pod);
  informers.delete(pods, pod);
  t.equal(lists.calls.length, 0);
});

void t.test('the toleration of a future taint begins at its timeAdded, and a clock jump changes no wait', async (t) => {
  const hourMs = 3_600_000;
  let nowMs = Date.parse(rule.spec.taint!.timeAdded!) - 24 * hourMs;
  const clock = { nowMs: () => nowMs, monotonicMs: () => 0 };
  const informers = new FakeInformers();
  const context = { client: { resource() {} }, clock, informers, recorder() {} };
  const evictor = new DeviceTaintEvictor(context as unknown as ControllerContext, () => {});
  informers.set(deviceTaintRules, rule);
  informers.set(resourceClaims, claim);
  informers.set(pods, pod);
  for (const jumpHours of [0, -3, 50]) {
    nowMs += jumpHours * hourMs;
    t.strictSame(await evictor.syncPod('n/p'), { requeueAfterMs: 25 * hourMs });
  }
});
