/** A controller that reports an error in the status of its object must not wake itself with that report. */
import t from 'tap';
import { sleep, systemClock } from '../../base/clock.ts';
import * as refs from '../../client/resources.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { eventually } from '../../testing/eventually.ts';
import { startCluster, web } from './testing/cluster.ts';

type Cluster = Awaited<ReturnType<typeof startCluster>>;

/** for each controller: the requests that are refused, and how to cause them */
const cases: Record<string, [RegExp, (cluster: Cluster) => unknown]> = {
  'namespace-controller': [
    /^DELETE .*configmaps/,
    ({ create, patch, client }) => {
      create(refs.configMaps, { metadata: { name: 'a' } });
      patch(refs.namespaces, 'default', { metadata: { finalizers: ['a/b'] }, spec: { finalizers: ['kubernetes'] } });
      return client.resource(refs.namespaces).delete('default');
    },
  ],
  'deployment-controller': [/^POST .*replicasets/, ({ create }) => create(refs.deployments, web(1))],
  'disruption-controller': [
    /^GET \/apis\/batch$/,
    ({ create }) => {
      const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'a', uid: 'a', controller: true }];
      create(refs.pods, { metadata: { name: 'a', ownerReferences }, spec: {} });
      create(refs.podDisruptionBudgets, { metadata: { name: 'a' }, spec: { selector: {}, maxUnavailable: 1 } });
    },
  ],
};

for (const [controller, [refused, cause]] of Object.entries(cases)) {
  void t.test(`${controller} pauses between attempts although the error's text varies`, async (t) => {
    // the controller's delays never end, so only events wake it
    const clock = { ...systemClock, after: () => () => {} };
    const cluster = await startCluster(t, { controllers: [controller], leaderElect: false, clock });
    let attempts = 0;
    cluster.server.intercept = (method, path) =>
      refused.test(`${method} ${path}`) ? new FakeStatus(403, 'Forbidden', `denied request ${++attempts}`) : undefined;
    await cause(cluster);
    await eventually('a request is refused', () => attempts > 0);
    await sleep(1000);
    t.ok(attempts <= 4, `${attempts} attempts`);
  });
}
