import t from 'tap';
import { systemClock } from '../base/clock.ts';
import { ApiError, type KubeClient } from '../client/types.ts';
import { applyObjects } from './apply-objects.ts';

function applyFailing(failure: Error): Promise<void> {
  const client = { request: () => Promise.reject(failure), close: () => Promise.resolve() } as unknown as KubeClient;
  const object = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' } };
  return applyObjects(
    () => client,
    [{ object, source: 'a.yaml: ' }],
    () => {},
  );
}

void t.test('applyObjects reports a refusal as a UserError, and passes a bug on unchanged', async (t) => {
  await t.rejects(applyFailing(new ApiError(403, 'Forbidden', 'no')), {
    name: 'UserError',
    message: 'a.yaml: Pod web: no',
  });
  const bug = new TypeError('x is not a function');
  t.equal(await applyFailing(bug).catch((error: unknown) => error), bug);
});

/** Applies a CRD to an API that serves its kind after `misses` discovery requests. */
async function applyDefinition(misses: number, served = true): Promise<{ asked: number; warnings: string[] }> {
  const object = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'shops.ex.io' },
    spec: { group: 'ex.io', names: { kind: 'Shop', plural: 'shops' }, versions: [{ name: 'v1', served }] },
  };
  let asked = 0;
  const request = async (_: string, path: string) => {
    if (path !== '/apis/ex.io/v1') return { resources: [{ name: 'customresourcedefinitions', kind: object.kind }] };
    if (asked++ < misses) throw new ApiError(404, 'NotFound', 'not found');
    return { resources: [{ name: 'shops', kind: 'Shop' }] };
  };
  const client = { request, resource: () => ({ patch: async () => object }), close: async () => {} };
  const warnings: string[] = [];
  await applyObjects(
    () => client as unknown as KubeClient,
    [{ object, source: '' }],
    (text) => warnings.push(text),
  );
  return { asked, warnings };
}

void t.test('applyObjects resolves only when the API serves the kind of a CRD', async (t) => {
  let nowMs = 0;
  t.capture(systemClock, 'monotonicMs', () => (nowMs += 2000));
  t.strictSame(await applyDefinition(2), { asked: 3, warnings: [] });
  t.strictSame(await applyDefinition(Infinity, false), { asked: 0, warnings: [] }, 'no version is served');
  t.strictSame((await applyDefinition(Infinity)).warnings, [
    'CustomResourceDefinition shops.ex.io: the API does not serve its kind. Its status.conditions say why',
  ]);
});

void t.test('applyObjects applies a custom resource of the kind Namespace after its namespace', async (t) => {
  const applied: string[] = [];
  const client = {
    request: async () => ({ resources: [{ name: 'namespaces', kind: 'Namespace' }] }),
    resource: () => ({ patch: async (name: string) => applied.push(name) }),
    close: async () => {},
  };
  const objects = [
    { apiVersion: 'bus.ex.io/v1', kind: 'Namespace', metadata: { name: 'orders', namespace: 'shop' } },
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
  ];
  await applyObjects(
    () => client as unknown as KubeClient,
    objects.map((object) => ({ object, source: '' })),
    () => {},
  );
  t.strictSame(applied, ['shop', 'orders']);
});
