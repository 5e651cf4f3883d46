import t from 'tap';
import { invalidSinceLabel, trackingConfigMap } from '../../../api/meta/legacy-tokens.ts';
import { dayMs } from '../../../base/clock.ts';
import { configMaps, namespaces, pods, secrets, serviceAccounts } from '../../../client/resources.ts';
import type { KubeObject } from '../../../client/types.ts';
import { eventually } from '../../../testing/eventually.ts';
import { tokenSecretType } from '../serviceaccount-token/plan.ts';
import { startCluster } from '../testing/cluster.ts';

void t.test('the cleaner touches only the unused tokens that their own account lists', async (t) => {
  const { store, create, list } = await startCluster(t, {
    controllers: ['legacy-serviceaccount-token-cleaner-controller'],
    // every Secret counts as old
    settings: { legacyTokenCleanUpMs: -dayMs },
  });
  const since = '2020-01-01';
  store.create(namespaces, '', { metadata: { name: 'kube-system' } });
  store.create(configMaps, 'kube-system', { metadata: { name: trackingConfigMap }, data: { since } } as KubeObject);
  const invalid = { [invalidSinceLabel]: since };
  const token = (name: string, labels: object, uid = ''): void => {
    const annotations = { 'kubernetes.io/service-account.name': 'robot', 'kubernetes.io/service-account.uid': uid };
    create(secrets, { metadata: { name, labels, annotations }, type: tokenSecretType });
  };
  const listed = ['a-mounted', 'b-of-former-account', 'd-unused', 'e-invalid'];
  create(serviceAccounts, { metadata: { name: 'robot' }, secrets: listed.map((name) => ({ name })) });
  const volumes = [{ name: 'token', secret: { secretName: 'a-mounted' } }];
  create(pods, { metadata: { name: 'user' }, spec: { containers: [], volumes } });
  token('a-mounted', invalid);
  token('b-of-former-account', invalid, 'other');
  token('c-unlisted', invalid);
  token('d-unused', {});
  token('e-invalid', invalid);
  await eventually('the invalid token is deleted', () => !store.find(secrets, 'default', 'e-invalid'));
  t.strictSame(
    list(secrets).map(({ metadata }) => [metadata?.name, metadata?.labels?.[invalidSinceLabel] !== undefined]),
    ['a-mounted', 'b-of-former-account', 'c-unlisted', 'd-unused'].map((name) => [name, true]),
  );
});
