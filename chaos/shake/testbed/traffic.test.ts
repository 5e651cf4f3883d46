import t from 'tap';
import { isKeyOf } from './traffic.ts';

void t.test('isKeyOf distinguishes objects with the same name, such as a Service and its Endpoints', async (t) => {
  const keys = {
    '/registry/services/specs/default/a': { resource: 'services', group: '' },
    '/registry/services/endpoints/default/a': { resource: 'endpoints', group: '' },
    '/registry/minions/a': { resource: 'nodes', group: '' },
    '/registry/statefulsets/default/a': { resource: 'statefulsets', group: 'apps' },
    '/registry/example.test/shops/default/a': { resource: 'shops', group: 'example.test' },
    '/registry/serving.knative.dev/services/default/a': { resource: 'services', group: 'serving.knative.dev' },
    '/registry/other.test/shops/default/a': { resource: 'shops', group: 'other.test' },
    '/registry/configmaps/shops/a': { resource: 'configmaps', group: '' },
    '/registry/ingress/default/a': { resource: 'ingresses', group: 'networking.k8s.io' },
    '/registry/secrets/ingress/a': { resource: 'secrets', group: '' },
  };
  for (const [key, info] of Object.entries(keys))
    t.strictSame(
      Object.keys(keys).filter((one) => isKeyOf(one, info)),
      [key],
    );
});
