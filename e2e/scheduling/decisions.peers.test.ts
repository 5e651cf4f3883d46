/**
 * Gives random clusters and pods to the real kube-scheduler and to ours, and compares the nodes that pass all filters.
 */
import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { systemRandom } from '../../base/random.ts';
import { csiDrivers, deviceClasses, namespaces, pods, storageClasses } from '../../client/resources.ts';
import { failBindingAnnotation } from './extender.ts';
import { OurScheduler } from './our-scheduler.ts';
import { owners } from './owners.ts';
import { schedulerMissing, startRealScheduler, type RealScheduler, type Verdict } from './real-scheduler.ts';
import { randomCluster } from './random-cluster.ts';
import * as devices from './random-devices.ts';
import * as storage from './random-storage.ts';
import { namespaceNames } from './random-terms.ts';
import { ScratchApi } from './scratch-api.ts';

t.setTimeout(3_000_000); // only catches hangs; busy machines are slow

const clusters = Number(process.env['KUORUM_CLUSTERS'] ?? 500);
const seed = Number(process.env['KUORUM_SEED'] ?? systemRandom.below(1_000_000));
const podsPerCluster = 5;
/** A scheduler may see a pod before the other objects, so a difference counts only if it persists. */
const attemptsMax = 3;

async function createShared(api: ScratchApi): Promise<void> {
  for (const [i, name] of namespaceNames.entries()) {
    await api.create(namespaces, { metadata: { name, labels: i === 0 ? { team: 'x' } : {} } });
    for (const [ref, make] of owners) await api.create(ref, make(name));
  }
  for (const item of storage.storageClasses) await api.create(storageClasses, item);
  for (const item of storage.csiDrivers) await api.create(csiDrivers, item);
  for (const item of devices.deviceClasses) await api.create(deviceClasses, item);
  api.keep();
}

interface Judged {
  readonly pod: Pod;
  readonly ours: Verdict;
  readonly real: Verdict;
}

/** Drops the device name from errors. It varies: kube-scheduler filters in parallel and reports the first failure. */
const normalize = (verdict: Verdict): string =>
  JSON.stringify(verdict).replace(/cannot add device \S+/, 'cannot add a device');

const isSame = ({ ours, real }: Judged): boolean => normalize(ours) === normalize(real);

async function judge(api: ScratchApi, upstream: RealScheduler, waiting: readonly Pod[]): Promise<Judged[]> {
  const made = await Promise.all(waiting.map((pod) => api.createWaiting(pod)));
  const own = new OurScheduler(api.stored, upstream.profiles);
  const ours = made.map((pod) => own.verdictOn(pod));
  const real = await Promise.all(made.map((pod) => upstream.verdictOn(pod)));
  await Promise.all(made.map((pod) => api.delete(pods, pod)));
  return waiting.map((pod, i) => ({ pod, ours: ours[i]!, real: real[i]! }));
}

/**
 * Prepares a pod for comparing which node each scheduler picks. Removes its volumes and resource claims, because a
 * scheduler would write to those objects before binding. Undefined if the pod requests devices as extended resources.
 */
function choosingPod({ metadata, spec }: Pod): Pod | undefined {
  if (/accelerator|deviceclass/.test(JSON.stringify(spec))) return undefined;
  const { volumes: _, resourceClaims: __, ...rest } = spec!;
  return { metadata: { ...metadata, annotations: { [failBindingAnnotation]: 'true' } }, spec: rest };
}

interface Choice {
  readonly name: string | undefined;
  readonly chosen: string;
  readonly best: readonly string[];
  readonly scores: readonly string[];
}

/**
 * Lets the real scheduler choose nodes, one pod at a time. Returns the cases in which the chosen node does not have the
 * top score in our scheduler.
 */
async function wrongChoices(api: ScratchApi, upstream: RealScheduler, waiting: readonly Pod[]): Promise<Choice[]> {
  const wrong: Choice[] = [];
  const own = new OurScheduler(api.stored, upstream.profiles);
  for (const pod of waiting.flatMap((each) => choosingPod(each) ?? [])) {
    const made = await api.createWaiting(pod);
    const chosen = await upstream.choiceFor(made);
    await api.delete(pods, made);
    if (chosen === undefined) continue;
    const ours = own.bestFor(made);
    if (!ours.best.includes(chosen)) wrong.push({ name: pod.metadata?.name, chosen, ...ours });
  }
  return wrong;
}

void t.test('the same nodes pass the filters of both schedulers', { skip: schedulerMissing() }, async (t) => {
  t.comment(`measured: ${clusters} clusters from seed ${seed}; repeat with KUORUM_SEED=${seed}`);
  const api = await ScratchApi.start(t);
  await createShared(api);
  const upstream = await startRealScheduler(t, api);
  const counts = { pods: 0, withNodes: 0 };
  for (let i = seed; i < seed + clusters; i++) {
    const { objects, waiting, leaving } = randomCluster(i, podsPerCluster);
    await Promise.all(objects.flatMap(({ ref, items }) => items.map((item) => api.create(ref, item))));
    await Promise.all(leaving.map((pod) => api.leave(pod)));
    let judged = await judge(api, upstream, waiting);
    for (const { ours } of judged) {
      counts.pods++;
      if (ours.passed.length > 0) counts.withNodes++;
    }
    for (let attempt = 1; attempt < attemptsMax && !judged.every(isSame); attempt++) {
      const again = judged.filter((one) => !isSame(one)).map(({ pod }) => pod);
      judged = await judge(api, upstream, again);
    }
    for (const { pod, ours, real } of judged.filter((one) => !isSame(one))) {
      t.strictSame(ours, real, `${pod.metadata?.name} in the cluster of KUORUM_SEED=${i} KUORUM_CLUSTERS=1`);
    }
    const wrong = await wrongChoices(api, upstream, waiting);
    if (wrong.length > 0) t.strictSame(wrong, [], `the choices in the cluster of KUORUM_SEED=${i} KUORUM_CLUSTERS=1`);
    await api.clear();
  }
  const share = counts.withNodes / counts.pods;
  t.ok(share > 0.25 && share < 0.75, `${counts.withNodes} of ${counts.pods} pods fit somewhere`);
});
