import t from 'tap';
import { resources } from '../schema/resources.ts';
import { structOf, typeOf } from '../schema/schema.ts';
import { groupOrder } from './groups.ts';
import { kinds } from './kinds.generated.ts';
import { builtInGroups, kindOf } from './lookup.ts';

const nameOf = ({ group, version, resource }: (typeof resources)[number]): string => `${resource}.${version}.${group}`;

void t.test('every resource in the type table has exactly one kind record', (t) => {
  t.strictSame(
    kinds.map(({ info }) => nameOf(info)).sort(),
    resources.map(nameOf).sort(),
    'to add a missing record, run node tools/new-kind.ts',
  );
  t.end();
});

void t.test('kind records refer only to nested types, columns and fields that exist', (t) => {
  for (const { info, partDefaults = {}, columns, resetFields = {}, generationOf = [] } of kinds) {
    const { group, version, kind } = info;
    for (const part of Object.keys(partDefaults)) t.ok(typeOf(group, version, part), `${kind}: ${part}`);
    const known = new Set(info.columns.map(({ name }) => name));
    for (const column of Object.keys(columns?.texts ?? {})) t.ok(known.has(column), `${kind}: column ${column}`);
    const { fields } = structOf(info.typeName);
    const paths = [...Object.values(resetFields).flat(), ...(generationOf === 'all' ? [] : generationOf)];
    for (const path of paths) t.ok(fields.has(path.split('.')[0] ?? ''), `${kind}: ${path}`);
  }
  t.end();
});

void t.test('each subresource is in subresourceActions, unless it serves a Scale or its parent kind', (t) => {
  for (const { info, subresourceActions = {} } of kinds) {
    for (const { name, kind } of info.subresources) {
      const isPlain = kind === info.kind || kind === 'Scale';
      t.ok(isPlain || name in subresourceActions, `${info.resource}/${name}`);
    }
    const known = info.subresources.map(({ name }) => name);
    t.ok(
      Object.keys(subresourceActions).every((name) => known.includes(name)),
      info.kind,
    );
  }
  t.end();
});

void t.test('every built-in group has an entry in groupOrder', (t) => {
  const groups = [...builtInGroups].filter((group) => group !== 'apiregistration.k8s.io');
  t.strictSame(Object.keys(groupOrder).sort(), groups.sort(), 'to fix this, edit api/kinds/groups.ts');
  t.end();
});

void t.test('all kind records use the same defaulting function for a shared type', (t) => {
  const known = new Map<string, unknown>();
  for (const { info, defaults, partDefaults = {} } of kinds) {
    const home = info.typeName.slice(0, info.typeName.lastIndexOf('.') + 1);
    for (const [name, run] of Object.entries({ ...partDefaults, [info.kind]: defaults })) {
      if (run === undefined) continue;
      t.equal(known.get(home + name) ?? run, run, home + name);
      known.set(home + name, run);
    }
  }
  t.end();
});

void t.test('table cells have the same text as in kube-apiserver', (t) => {
  const cells = (group: string, kind: string, object: object, version = 'v1'): unknown[] =>
    kindOf({ group, version, kind })?.columns?.cells(object as never, 0) ?? [];
  const ended = (reason: string, exitCode: number): object => ({ state: { terminated: { reason, exitCode } } });
  const containerStatuses = [ended('Completed', 0), ended('OOMKilled', 137), ended('Error', 1)];
  t.equal(cells('', 'Pod', { status: { phase: 'Failed', containerStatuses } })[2], 'OOMKilled');
  const nodeInfo = { kernelVersion: '6.1', architecture: 'arm64' };
  t.equal(cells('', 'Node', { status: { nodeInfo } })[8], '6.1 (arm64)');
  const metadata = { name: 'a', annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } };
  t.equal(cells('networking.k8s.io', 'IngressClass', { metadata })[0], 'a (default)');
  const parentRef = { group: 'example.com', resource: 'gateways', name: 'a' };
  t.equal(cells('networking.k8s.io', 'IPAddress', { spec: { parentRef } })[1], 'gateways.example.com/a');
  const metrics = [{ type: 'Pods', pods: { target: { averageValue: '5' } } }];
  t.equal(cells('autoscaling', 'HorizontalPodAutoscaler', { spec: { metrics } }, 'v2')[2], '<unknown>/5');
  const memory = [{ type: 'Resource', resource: { name: 'memory', targetAverageValue: '1Gi' } }];
  const annotations = { 'autoscaling.alpha.kubernetes.io/metrics': JSON.stringify(memory) };
  t.equal(
    cells('autoscaling', 'HorizontalPodAutoscaler', { metadata: { annotations }, spec: {} })[2],
    'memory: <unknown>/1Gi',
  );
  t.end();
});

void t.test('only the newest default StorageClass of a table is marked as default', (t) => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  const listed = ['2025', '2026'].map((name) => ({
    metadata: { name, annotations, creationTimestamp: `${name}-01-01T00:00:00Z` },
  }));
  const columns = kindOf({ group: 'storage.k8s.io', version: 'v1', kind: 'StorageClass' })?.columns;
  t.strictSame(
    listed.map((object) => columns?.cells(object, 0, listed)[0]),
    ['2025', '2026 (default)'],
  );
  t.end();
});
