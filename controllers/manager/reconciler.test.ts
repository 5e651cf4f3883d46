import { readFileSync } from 'node:fs';
import t from 'tap';
import type { Test } from 'tap';
import { matcherOfSelector } from '../../api/meta/labels.ts';
import type { Deployment } from '../../api/types/apps-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { deployments, namespaces, nodes, replicaSets, resourceQuotas } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import type { ControllerContext } from './controller-context.ts';
import { teamQuotaController } from './example/team-quota-controller.ts';
import { reconciler, type ReconcilerOptions } from './reconciler.ts';
import { FakeInformers } from './testing/fake-informers.ts';
import { changed, watch } from './watch.ts';

const web = (more: object = {}): Deployment => ({
  metadata: { name: 'web', namespace: 'default', uid: 'w1' },
  spec: { selector: { matchLabels: { app: 'web' } }, template: {} },
  ...more,
});
const replicaSet = (metadata: object = {}) => ({ metadata: { name: 'rs', namespace: 'default', ...metadata } });
const ownedBy = (name: string, uid: string) => ({
  ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name, uid, controller: true }],
});

function contextFor(informers: FakeInformers, more: object = {}): ControllerContext {
  return { client: {}, informers, clock: systemClock, log: silentLog, ...more } as unknown as ControllerContext;
}

/** Starts a controller for Deployments. `runs(cause)` calls `cause`, and returns the keys reconciled as a result. */
function start(test: Test, options: Partial<ReconcilerOptions<Deployment>> = {}) {
  const informers = new FakeInformers();
  const reconciled: string[] = [];
  const controller = reconciler<Deployment>(contextFor(informers), {
    name: 'test',
    for: deployments,
    reconcile: async (_, key) => void reconciled.push(key),
    ...options,
  });
  controller.start();
  test.teardown(() => controller.stop());
  const runs = async (cause: () => void): Promise<string[]> => {
    reconciled.length = 0;
    cause();
    // Keys are handled in order, so once this marker is handled, all earlier keys are too.
    informers.set(deployments, web({ metadata: { name: 'last', uid: 'l1' } }));
    await eventually('handled', () => reconciled.includes('last'));
    informers.delete(deployments, web({ metadata: { name: 'last', uid: 'l1' } }));
    return reconciled.filter((key) => key !== 'last');
  };
  return { informers, reconciled, runs };
}

void t.test('the example controller gives each team a quota, and recreates a deleted quota', async (test) => {
  const informers = new FakeInformers();
  const created: string[] = [];
  const client = { resource: () => ({ create: async (_: object, namespace: string) => created.push(namespace) }) };
  const controller = teamQuotaController(contextFor(informers, { client }));
  controller.start();
  test.teardown(() => controller.stop());
  informers.set(namespaces, { metadata: { name: 'default' } });
  informers.set(namespaces, { metadata: { name: 'shop', labels: { team: 'shop' } } });
  await eventually('created', () => created.length === 1);
  informers.delete(resourceQuotas, { metadata: { name: 'team', namespace: 'default' } });
  informers.delete(resourceQuotas, { metadata: { name: 'team', namespace: 'shop' } });
  await eventually('created again', () => created.length === 2);
  test.strictSame(created, ['shop', 'shop']);
});

void t.test('architecture.md and reconciler.ts quote the example controller exactly', async (test) => {
  const example = readFileSync('controllers/manager/example/team-quota-controller.ts', 'utf8');
  test.ok(readFileSync('docs/internals/architecture.md', 'utf8').includes(`\`\`\`ts\n${example}\`\`\``));
  const comment = readFileSync('controllers/manager/reconciler.ts', 'utf8').replaceAll(/^ \* {5}/gm, '');
  test.ok(comment.includes(example.slice(example.indexOf('export const'))));
});

void t.test('reconciler handles new and updated objects, but not deleted ones', async (test) => {
  const { informers, runs } = start(test);
  test.strictSame(await runs(() => informers.set(deployments, web())), ['default/web']);
  test.strictSame(await runs(() => informers.set(deployments, web())), ['default/web']);
  test.strictSame(await runs(() => informers.delete(deployments, web())), []);
});

void t.test('reconciler skips objects and updates that `only` and `when` reject', async (test) => {
  const { informers, runs } = start(test, {
    only: ({ spec }) => spec?.paused !== true,
    when: changed(({ spec }) => spec),
  });
  const scaled = (replicas: number, more: object = {}) => web({ spec: { ...web().spec, replicas, ...more } });
  test.strictSame(await runs(() => informers.set(deployments, scaled(1))), ['default/web']);
  test.strictSame(await runs(() => informers.set(deployments, { ...scaled(1), status: { replicas: 1 } })), []);
  test.strictSame(await runs(() => informers.set(deployments, scaled(2))), ['default/web']);
  test.strictSame(await runs(() => informers.set(deployments, scaled(3, { paused: true }))), []);
});

void t.test(
  'reconciler runs for the old and the new owner of an object, and for owners that could adopt an orphan',
  async (test) => {
    const { informers, runs } = start(test, {
      owns: [replicaSets],
      matcherOf: ({ spec }) => matcherOfSelector(spec?.selector),
    });
    informers.set(deployments, web());
    informers.set(deployments, web({ metadata: { name: 'api', namespace: 'default', uid: 'a1' }, spec: {} }));
    const set = (metadata: object) => () => informers.set(replicaSets, replicaSet(metadata));
    await runs(() => {});
    test.strictSame(await runs(set(ownedBy('web', 'w1'))), ['default/web']);
    test.strictSame(await runs(set(ownedBy('api', 'a1'))), ['default/web', 'default/api']);
    test.strictSame(await runs(set(ownedBy('api', 'an earlier one'))), ['default/api']);
    test.strictSame(await runs(set({ labels: { app: 'other' } })), []);
    test.strictSame(await runs(set({ labels: { app: 'web' } })), ['default/web']);
    test.strictSame(await runs(() => informers.delete(replicaSets, replicaSet(ownedBy('web', 'w1')))), ['default/web']);
  },
);

void t.test('watch reports only the events in `on`, and only the updates that `when` accepts', async (test) => {
  const { informers, runs } = start(test, {
    watches: [
      watch(nodes, { on: ['added', 'updated'], when: changed(({ spec }) => spec), wakes: () => 'default/web' }),
    ],
  });
  informers.set(deployments, web());
  await runs(() => {});
  const node = (spec: object, status: object = {}) => ({ metadata: { name: 'n1' }, spec, status });
  test.strictSame(await runs(() => informers.set(nodes, node({}))), ['default/web']);
  test.strictSame(await runs(() => informers.set(nodes, node({}, { phase: 'Running' }))), []);
  test.strictSame(await runs(() => informers.set(nodes, node({ unschedulable: true }))), ['default/web']);
  test.strictSame(await runs(() => informers.delete(nodes, node({}))), []);
});

void t.test('reconciler calls `forget` again if the object was deleted during a run', async (test) => {
  const calls: string[] = [];
  const { informers } = start(test, {
    reconcile: async (deployment) => {
      informers.delete(deployments, deployment);
      calls.push('run ends');
    },
    forget: () => calls.push('forget'),
    gone: async () => void calls.push('gone'),
  });
  informers.set(deployments, web());
  await eventually('cleaned up', () => calls.includes('gone'));
  test.strictSame(calls, ['forget', 'run ends', 'forget', 'gone']);
});

void t.test('reconciler runs again after `requeueAfterMs` and after an error', async (test) => {
  const outcomes = [() => ({ requeueAfterMs: 1 }), () => Promise.reject(new Error('not yet')), () => undefined];
  const { informers } = start(test, { reconcile: async () => outcomes.shift()?.() });
  informers.set(deployments, web());
  await eventually('all runs', () => outcomes.length === 0);
});

void t.test('reconciler handles all objects every `resyncMs`', async (test) => {
  const { informers, reconciled } = start(test, { resyncMs: 10 });
  informers.set(deployments, web());
  await eventually('three runs', () => reconciled.length >= 3);
});
