/**
 * Gives the same random gangs (pod groups) to the real kube-scheduler and to ours, each with its own API server, and
 * checks that both reach the same results.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import type { PodGroup } from '../../api/types/scheduling-v1beta1.ts';
import { systemRandom } from '../../base/random.ts';
import { nodes, podGroups, pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { startScheduler } from '../../controllers/scheduler/scheduler.ts';
import { startRealComponent } from '../testing/upstream/real-component.ts';
import { schedulerMissing } from './real-scheduler.ts';
import { randomGangs, type RandomGangs } from './random-gangs.ts';
import { ScratchApi } from './scratch-api.ts';

t.setTimeout(3_000_000); // only catches hangs; busy machines are slow

const clusters = Number(process.env['KUORUM_CLUSTERS'] ?? 30);
/**
 * The maximum number of test runs per seed. A seed fails only if the schedulers differ in every run, because the result
 * depends on timing: a scheduler may retry a pod group before it has seen all changes.
 */
const attemptsMax = 3;
const seed = Number(process.env['KUORUM_SEED'] ?? systemRandom.below(1_000_000));

async function startApi(t: Test, { nodes: hosts, placed, groups, waiting }: RandomGangs): Promise<ScratchApi> {
  const api = await ScratchApi.start(t, {
    featureGates: new Map([['GenericWorkload', true]] as const),
    runtimeConfig: new Map([['scheduling.k8s.io/v1beta1', true]]),
    // the pods and groups set `spec.priority` themselves, which the Priority plugin would refuse
    admission: { disable: ['ServiceAccount', 'Priority', 'PodGroupProtection'] },
  });
  for (const each of hosts) await api.create(nodes, each);
  for (const each of groups) await api.create(podGroups, each);
  for (const each of placed) await api.create(pods, each);
  for (const each of waiting) await api.createWaiting(each);
  return api;
}

/** Removes a message's timing-dependent parts, and kube-scheduler's needless remark about ResourceClaims. */
const normalize = (text: string): string =>
  text
    .replace('deallocation and deletion of ResourceClaims completed, ', '')
    .replace(/found a placement for podgroup.*|ongoing preemption.*/, 'there are victims');

/** Returns the user-visible state of each group and its pods. The pods of a group are interchangeable. */
async function seen({ client }: ScratchApi): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  const texts = new Map<string, string[]>();
  for (const { metadata, spec, status } of (await client.resource<Pod>(pods).list()).items) {
    const { message = 'untried' } = status?.conditions?.find(({ type }) => type === 'PodScheduled') ?? {};
    const place = spec?.nodeName === undefined ? message : 'has a node';
    const text = metadata?.deletionTimestamp === undefined ? normalize(place) : 'makes room';
    const name = `pods of ${spec?.schedulingGroup?.podGroupName ?? metadata?.name}`;
    texts.set(name, [...(texts.get(name) ?? []), text]);
  }
  for (const [name, each] of texts) found[name] = each.sort().join(' | ');
  for (const { metadata, status } of (await client.resource<PodGroup>(podGroups).list()).items) {
    const { status: is, reason, message } = status?.conditions?.[0] ?? {};
    found[`group ${metadata?.name}`] = normalize(`${is} ${reason} ${message}`);
  }
  return found;
}

function startReal(t: Test, api: ScratchApi): void {
  const file = join(api.folder, 'scheduler.json');
  const configuration = {
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    clientConnection: { kubeconfig: api.kubeconfig },
    leaderElection: { leaderElect: false },
  };
  writeFileSync(file, JSON.stringify(configuration));
  const flags = [`--config=${file}`, '--secure-port=0', '--feature-gates=GenericWorkload=true'];
  const scheduler = startRealComponent('kube-scheduler', flags, api.folder);
  t.teardown(() => scheduler.stop());
}

type Seen = Readonly<Record<string, string>>;

const differences = (real: Seen, ours: Seen): string[] =>
  Object.keys(real)
    .filter((name) => real[name] !== ours[name])
    .map((name) => `${name}: ${ours[name]}; kube-scheduler: ${real[name]}`);

/**
 * kube-scheduler can reset the condition of a scheduled group to False: when it retries the pods that did not fit, it
 * may check an outdated copy of the group. Returns `real` without that effect.
 */
function withoutResets(real: Seen, ours: Seen): Seen {
  const wasReset = (name: string): boolean =>
    name.startsWith('group g') &&
    ours[name]?.startsWith('True') === true &&
    real[name.replace('group', 'pods of')]?.includes('has a node') === true &&
    real[name]!.startsWith('False');
  return Object.fromEntries(Object.entries(real).map(([name, text]) => [name, wasReset(name) ? ours[name]! : text]));
}

/** Returns the user-visible results of both schedulers, once they match or after a timeout. */
async function decisions(t: Test, gangs: RandomGangs): Promise<[real: Seen, ours: Seen]> {
  const theirs = await startApi(t, gangs);
  const own = await startApi(t, gangs);
  startReal(t, theirs);
  // A scheduler's messages change when it retries a pod group. So start ours only after kube-scheduler has decided, and
  // compare before ours retries.
  const hasDecided = async (): Promise<boolean> =>
    Object.entries(await seen(theirs)).some(
      ([name, text]) => name.startsWith('group g') && !text.startsWith('undefined'),
    );
  await eventually('kube-scheduler has decided', hasDecided, 30_000).catch(() => {});
  const scheduler = startScheduler({ client: own.client, identity: 'own', leaderElect: false });
  t.teardown(() => scheduler.stop());
  let real: Seen = {};
  let ours: Seen = {};
  const areAlike = async (): Promise<boolean> => {
    ours = await seen(own);
    real = withoutResets(await seen(theirs), ours);
    return JSON.stringify(real) === JSON.stringify(ours);
  };
  await eventually('both clusters are alike', areAlike, 30_000).catch(() => {});
  return [real, ours];
}

void t.test('our scheduler and kube-scheduler place the same gangs', { skip: schedulerMissing() }, async (t) => {
  let bound = 0;
  for (let i = seed; i < seed + clusters; i++) {
    await t.test(`KUORUM_SEED=${i} KUORUM_CLUSTERS=1`, async (t) => {
      const gangs = randomGangs(i);
      let [real, ours] = await decisions(t, gangs);
      for (let attempt = 1; attempt < attemptsMax && differences(real, ours).length > 0; attempt++) {
        [real, ours] = await decisions(t, gangs);
      }
      t.strictSame(differences(real, ours), []);
      bound += Object.entries(real).filter(
        ([name, text]) => name.startsWith('pods of g') && text.includes('has a node'),
      ).length;
    });
  }
  t.ok(bound > 0, `${bound} groups got nodes`);
});
