import t, { type Test } from 'tap';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { StatusError } from '../../api/meta/status.ts';
import { entryFor } from '../registry/registry.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { SharedLeases } from '../storage/shared-leases.ts';
import { AdmissionChain } from './admission-chain.ts';
import type { AdmissionPlugin, AdmissionRequest } from './admission-plugin.ts';
import { applyObject } from './apply-object.ts';
import { changeObject } from './change-object.ts';
import { createObject } from './create-object.ts';
import { deleteObject } from './delete-object.ts';
import { getObject } from './get-object.ts';
import { checkVersion, generatedName } from './object-preparation.ts';
import type { ObjectWrite } from './object-write.ts';
import { replaceObject } from './replace-object.ts';
import { Storages } from './storages.ts';

const configmaps = entryFor('', 'v1', 'configmaps')!;

interface Setting {
  /** a write of the config map `a` by alice */
  readonly write: ObjectWrite;
  /** the objects that admission was asked to validate */
  readonly validated: AdmissionRequest[];
}

function setUp(t: Test): Setting {
  const client = new MemoryEtcd().client();
  const storages = new Storages(client, 'registry', systemClock, silentLog);
  t.teardown(() => storages.stop());
  const validated: AdmissionRequest[] = [];
  const recorder: AdmissionPlugin = { name: 'recorder', validate: (request) => void validated.push(request) };
  const write: ObjectWrite = {
    entry: configmaps,
    storage: storages.of(configmaps),
    services: {
      features: new Set(),
      admission: new AdmissionChain([recorder]),
      allocators: { serviceAddresses: { reserve: () => Promise.resolve({}), release: () => ({}) } },
      clock: systemClock,
      leases: new SharedLeases(client, systemClock),
      storageOf: (entry) => storages.of(entry),
    },
    namespace: 'default',
    name: 'a',
    subresource: '',
    user: { name: 'alice', groups: [] },
    fieldManager: 'tests',
    dryRun: false,
    bodyBytes: 0,
    warn: () => {},
  };
  return { write, validated };
}

const map = (value: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a' },
  data: { value },
});
const withValue =
  (value: string) =>
  (current: KubeObject): KubeObject => ({ ...structuredClone(current), data: { value } });
const reasonOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'none',
    (error: unknown) => (error instanceof StatusError ? error.reason : String(error)),
  );
const allowed = (): Promise<void> => Promise.resolve();

void t.test('an object is created, changed and deleted without an HTTP request', async (t) => {
  const { write, validated } = setUp(t);
  const created = (await createObject(write, map('1'))).object;
  t.hasStrict(created, {
    metadata: { namespace: 'default', managedFields: [{ manager: 'tests' }] },
    data: { value: '1' },
  });
  t.equal(await reasonOf(createObject(write, map('1'))), 'AlreadyExists');
  const changed = (await changeObject(write, withValue('2'))).object;
  t.equal(changed.metadata?.uid, created.metadata?.uid);
  t.strictSame((await getObject(write)).object, changed);
  t.equal((await deleteObject(write)).deleted, true);
  t.equal(await reasonOf(getObject(write)), 'NotFound');
  t.strictSame(
    validated.map(({ operation, user, options }) => [operation, user?.name, options?.kind]),
    [
      ['CREATE', 'alice', 'CreateOptions'],
      ['CREATE', 'alice', 'CreateOptions'],
      ['UPDATE', 'alice', 'UpdateOptions'],
      ['DELETE', 'alice', 'DeleteOptions'],
    ],
  );
});

void t.test('a dry run shows the result and stores nothing', async (t) => {
  const { write } = setUp(t);
  const dry = { ...write, dryRun: true };
  t.hasStrict((await createObject(dry, map('1'))).object, { data: { value: '1' } });
  t.equal(await reasonOf(getObject(write)), 'NotFound');
  await createObject(write, map('1'));
  t.hasStrict((await changeObject(dry, withValue('2'))).object, { data: { value: '2' } });
  t.equal((await deleteObject(dry)).deleted, true);
  t.hasStrict((await getObject(write)).object, { data: { value: '1' } });
});

void t.test('changeObject reapplies its change when another client has written in between', async (t) => {
  const { write } = setUp(t);
  await createObject(write, map('1'));
  const count = (current: KubeObject): KubeObject =>
    withValue(String(Number((current['data'] as { value: string }).value) + 1))(current);
  await Promise.all([1, 2, 3, 4].map(() => changeObject(write, count)));
  t.hasStrict((await getObject(write)).object, { data: { value: '5' } });
});

void t.test('to create an object, replaceObject needs createOnUpdate, and applyObject needs permission', async (t) => {
  const { write } = setUp(t);
  t.equal(await reasonOf(replaceObject(write, map('1'), allowed)), 'NotFound');
  const creating = { ...write, entry: { ...configmaps, createOnUpdate: true } };
  t.match(await replaceObject(creating, map('1'), allowed), { created: true });
  t.match(await replaceObject(creating, map('2'), allowed), { created: false });
  const applying = { apply: () => ({ ...map('3'), metadata: { name: 'b' } }), isLarge: false };
  const applyLarge = (): Promise<KubeObject> => Promise.reject(new Error('nothing here is large'));
  const forbidden = (): Promise<void> => Promise.reject(new StatusError(403, 'Forbidden', 'no'));
  const b = { ...write, name: 'b' };
  t.equal(await reasonOf(applyObject(b, { ...applying, applyLarge, mayCreate: forbidden })), 'Forbidden');
  t.match(await applyObject(b, { ...applying, applyLarge, mayCreate: allowed }), { created: true });
});

void t.test('a duplicate owner reference is dropped with a warning, even if it has controller: true', async (t) => {
  const warnings: string[] = [];
  const write = { ...setUp(t).write, warn: (text: string) => void warnings.push(text) };
  const other = { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: '1' };
  const controller = { ...other, uid: '2', controller: true };
  const owned = (object: KubeObject): KubeObject =>
    structuredClone({ ...object, metadata: { ...object.metadata, ownerReferences: [controller, other, controller] } });
  for (const { object } of [await createObject(write, owned(map('1'))), await changeObject(write, owned)]) {
    t.strictSame(object.metadata?.ownerReferences, [controller, other]);
  }
  t.match(warnings, [/duplicate entries.*: 2$/, /duplicate entries.*: 2$/]);
});

void t.test('a generated name has at most 63 bytes, and only whole characters', async (t) => {
  const prefixes = [
    ['a'.repeat(70), 'a'.repeat(58)],
    ['é'.repeat(70), 'é'.repeat(29)],
    [`${'a'.repeat(57)}😀`, 'a'.repeat(57)],
  ] as const;
  for (const [given, kept] of prefixes) t.equal(generatedName(given).slice(0, -5), kept);
});

void t.test('only an empty or zero resourceVersion makes an update unconditional', async (t) => {
  const check = (resourceVersion: string) => () =>
    checkVersion(configmaps, { resourceVersion }, { metadata: { resourceVersion: '7' } });
  for (const version of ['', '0', '00']) t.doesNotThrow(check(version), `"${version}"`);
  for (const version of [' ', '\n', '0x0', '0.0', '-0']) t.throws(check(version), StatusError, `"${version}"`);
});
