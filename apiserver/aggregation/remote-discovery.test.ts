import t from 'tap';
import type { APIResource } from '../../api/types/meta-v1.ts';
import { groupDiscoveryList } from '../discovery/aggregated.ts';
import { apiGroupList } from '../discovery/resource-lists.ts';
import { resourcesOf } from './remote-discovery.ts';
import type { RemoteService } from './remote-services.ts';

const adapter = { group: 'custom.metrics.k8s.io', version: 'v1beta2' } as RemoteService;
const metric = (name: string): APIResource => ({
  name,
  singularName: '',
  namespaced: true,
  kind: 'MetricValueList',
  verbs: ['get'],
});

void t.test('discovery includes the group of an adapter that lists only subresources, or no resources yet', (t) => {
  const discoveryOf = (...resources: APIResource[]) => {
    const served = resourcesOf(adapter, { groupVersion: 'custom.metrics.k8s.io/v1beta2', resources });
    t.hasStrict(apiGroupList(served).groups, [{ name: adapter.group, preferredVersion: { version: 'v1beta2' } }]);
    return groupDiscoveryList(served, '/apis', 'v2').items?.[0]?.versions?.[0]?.resources;
  };
  t.strictSame(discoveryOf(), []);
  t.hasStrict(discoveryOf(metric('pods/requests'), metric('pods/errors'), metric('services/requests')), [
    { resource: 'pods', subresources: [{ subresource: 'requests' }, { subresource: 'errors' }] },
    { resource: 'services', subresources: [{ subresource: 'requests' }] },
  ]);
  const parent = discoveryOf(metric('pods/requests'))?.[0];
  t.strictSame(parent?.responseKind, { group: '', version: '', kind: '' }, 'client-go skips the unlisted parent');
  t.end();
});
