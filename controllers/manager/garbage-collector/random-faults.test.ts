import t from 'tap';
import type { OwnerReference } from '../../../api/types/meta-v1.ts';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import { createEventRecorder } from '../../../client/events.ts';
import { InformerFactory } from '../../../client/informer.ts';
import { secrets } from '../../../client/resources.ts';
import { SimulatedApi } from '../../../client/testing/simulated-api.ts';
import type { KubeObject, ResourceRef } from '../../../client/types.ts';
import { defaultSettings } from '../controller-context.ts';
import { garbageCollectorController } from './controller.ts';
import { foregroundFinalizer, orphanFinalizer, OwnerGraph } from './graph.ts';

const [first = 1, last = first] = (process.env['KUORUM_SEEDS'] ?? '1-100').split('-').map(Number);
const widgets = { group: 'a.example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true };
const gadgets = { group: 'b.example.com', version: 'v1', resource: 'gadgets', kind: 'Gadget', namespaced: true };
const refs: readonly ResourceRef[] = [secrets, widgets, gadgets];

const ownersOf = (object: KubeObject | undefined): OwnerReference[] => object?.metadata?.ownerReferences ?? [];
const refOf = ({ kind }: KubeObject): ResourceRef => refs.find((ref) => ref.kind === kind) ?? secrets;
const objectsOf = ({ store }: SimulatedApi): KubeObject[] => refs.flatMap((ref) => store.list(ref));
const find = (api: SimulatedApi, uid: string): KubeObject | undefined =>
  objectsOf(api).find(({ metadata }) => metadata?.uid === uid);

/** Returns the actions of users and operators. An owner is always older than its dependents, so there is no cycle. */
function actionsOn(api: SimulatedApi, created: KubeObject[]): (() => void)[] {
  const ownersAmong = (candidates: readonly KubeObject[]): OwnerReference[] =>
    [...new Set([api.pick(candidates), api.pick(candidates)])].slice(api.pick([0, 1, 1, 2])).flatMap((owner) => {
      const { name = '', uid = '' } = owner?.metadata ?? {};
      const { apiVersion = '', kind = '' } = owner ?? {};
      return owner ? { apiVersion, kind, name, uid, blockOwnerDeletion: api.pick([true, true, false]) } : [];
    });
  const create = (): void => {
    const ref = api.pick(refs) ?? secrets;
    const name = api.pick(['a', 'b', 'c', 'd', 'e', 'f']) ?? '';
    if (api.store.find(ref, 'default', name)) return;
    created.push(api.create(ref, { metadata: { name, ownerReferences: ownersAmong(created.slice(-8)) } }));
  };
  const withObject = (action: (object: KubeObject, name: string) => unknown) => (): void => {
    const object = api.pick(objectsOf(api).filter(({ metadata }) => !metadata?.deletionTimestamp));
    if (object) action(object, object.metadata?.name ?? '');
  };
  const remove = withObject((object, name) => {
    const propagationPolicy = api.pick(['Background', 'Foreground', 'Orphan']);
    api.store.delete(refOf(object), 'default', name, { propagationPolicy });
  });
  const adopt = withObject((object, name) => {
    const age = created.findIndex(({ metadata }) => metadata?.uid === object.metadata?.uid);
    const ownerReferences = ownersAmong(created.slice(0, age).slice(-8));
    api.store.patch(refOf(object), 'default', name, { metadata: { ownerReferences } }, '');
  });
  const changeServed = (): void => {
    const ref = api.pick([widgets, gadgets]) ?? widgets;
    const versions = api.pick([['v1'], ['v1'], ['v2'], []]) ?? [];
    const others = api.served.filter(({ kind }) => kind !== ref.kind);
    api.served = [...others, ...versions.map((version) => ({ ...ref, version }))];
  };
  return [create, create, create, create, remove, adopt, changeServed];
}

/** Returns the work that the collector has left undone. */
function leftovers(api: SimulatedApi, graph: OwnerGraph, created: readonly KubeObject[]): string[] {
  return created.flatMap(({ metadata }) => {
    const uid = metadata?.uid ?? '';
    const object = find(api, uid);
    if (!object) return graph.get(uid) ? `the graph keeps the deleted ${uid}` : [];
    const finalizer = object.metadata?.finalizers?.find((name) =>
      [foregroundFinalizer, orphanFinalizer].includes(name),
    );
    if (finalizer) return `${uid} keeps the finalizer ${finalizer}`;
    return ownersOf(object).some((owner) => !find(api, owner.uid)) ? `${uid} has a deleted owner` : [];
  });
}

/** Returns the rules that the collector has broken. */
async function run(seed: number): Promise<string[]> {
  const random = seededRandom(seed);
  const api = new SimulatedApi(refs, random);
  const { client, clock } = api;
  const problems: string[] = [];
  api.onWrite = (before, after) => {
    const isDeleted = !before.metadata?.deletionTimestamp && (!after || !!after.metadata?.deletionTimestamp);
    for (const { uid } of ownersOf(before)) {
      const owner = find(api, uid);
      if (!owner || owner.metadata?.deletionTimestamp) continue;
      if (isDeleted) problems.push(`${before.metadata?.uid} was deleted although its owner ${uid} lives`);
      else if (after && !ownersOf(after).some((each) => each.uid === uid))
        problems.push(`${before.metadata?.uid} lost its reference to the living ${uid}`);
    }
  };
  const graph = new OwnerGraph();
  const informers = new InformerFactory(client, { clock, random });
  const recorder = createEventRecorder({ client, component: 'test', clock });
  const settings = { ...defaultSettings, discoveryPeriodMs: 1000 };
  const context = { client, clock, random, informers, settings, log: silentLog, recorder: () => recorder };
  const collector = garbageCollectorController(context, graph);
  collector.start();
  const created: KubeObject[] = [];
  const actions = actionsOn(api, created);
  for (let step = 0; step < 800; step++) {
    if (random.below(6) === 0) api.pick(actions)?.();
    await api.step(refs);
  }
  api.served = [secrets, widgets, { ...gadgets, version: api.pick(['v1', 'v2']) ?? '' }];
  // a queue retries after at most a minute
  for (let round = 0; round < 15 && (round === 0 || leftovers(api, graph, created).length > 0); round++)
    await api.settle(10);
  problems.push(...leftovers(api, graph, created));
  await Promise.all([collector.stop(), recorder.stop(), api.settle(2)]);
  return problems;
}

void t.test('under random faults, the collector deletes exactly the objects whose owners are gone', async (t) => {
  const problems: string[] = [];
  for (let seed = first; seed <= last; seed++)
    problems.push(...(await run(seed)).map((text) => `KUORUM_SEEDS=${seed}: ${text}`));
  t.strictSame(problems, []);
});
