import { serviceNameLabel } from '../../api/meta/annotations.ts';
import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { managedByLabel } from './endpointslice/plan.ts';
import { ManagedSlices } from './managed-slices.ts';

void t.test('a deleted slice that a finalizer keeps does not hold up its Service', async (t) => {
  let handlers!: { updated(...slices: object[]): void };
  const informer = { addIndex() {}, addHandlers: (given: typeof handlers) => (handlers = given) };
  const client = { resource: () => ({ delete: () => Promise.resolve({}) }) };
  const slices = new ManagedSlices(
    { clock: systemClock, informers: { informer: () => informer }, client } as never,
    'us',
  );
  slices.subscribe(() => {});
  const labels = { [serviceNameLabel]: 'web', [managedByLabel]: 'us' };
  const metadata = { name: 'web-1', namespace: 'shop', uid: '1', labels };
  await slices.apply('shop/web', {}, { create: [], update: [], remove: [{ metadata, addressType: 'IPv4' }] });
  t.notOk(slices.isCurrent('shop/web'));
  handlers.updated({ metadata }, { metadata: { ...metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } });
  t.ok(slices.isCurrent('shop/web'));
});
