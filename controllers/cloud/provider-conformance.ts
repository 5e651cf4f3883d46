/**
 * Checks that a cloud provider behaves as the cloud controllers require.
 * Each check removes the load balancers and routes that it creates.
 */
import assert from 'node:assert/strict';
import type { Node, Service } from '../../api/types/core-v1.ts';
import type { CloudProvider } from './provider.ts';

export interface ConformanceSubjects {
  /** a Node whose machine the provider knows */
  readonly node?: Node;
}

export interface ConformanceCheck {
  readonly title: string;
  /** Rejects if the provider does not conform. */
  readonly run: () => Promise<void>;
}

const cidr = '10.244.250.0/24';

const balanced: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'conformance', namespace: 'default', uid: '00000000-0000-4000-8000-000000000001' },
  spec: { type: 'LoadBalancer', clusterIP: '10.96.0.99', ports: [{ port: 80, protocol: 'TCP', nodePort: 30099 }] },
};

/** Returns the checks for the interfaces that the provider implements: instances, loadBalancers and routes. */
export function providerChecks(provider: CloudProvider, { node }: ConformanceSubjects = {}): ConformanceCheck[] {
  const { name, instances, loadBalancers, routes } = provider;
  const checks: ConformanceCheck[] = [
    {
      title: 'has a name that is valid as the URL scheme of a providerID',
      run: async () => assert.match(name, /^[a-z][a-z\d+.-]*$/),
    },
  ];
  if (instances && node) {
    checks.push({
      title: 'instances: exists() is true for a known node, and metadata() returns the same providerID each time',
      run: async () => {
        assert.equal(await instances.exists(node), true);
        const first = await instances.metadata(node);
        const second = await instances.metadata(node);
        assert.ok(first, 'metadata() must know the node');
        assert.equal(second?.providerId, first.providerId);
        assert.ok(first.providerId.startsWith(`${name}://`), `${first.providerId} must begin with ${name}://`);
      },
    });
  }
  const nodes = node ? [node] : [];
  if (loadBalancers) {
    checks.push({
      title: 'loadBalancers: ensure() gives an address, get() finds it, and delete() removes it; each can be repeated',
      run: async () => {
        try {
          await loadBalancers.delete(balanced);
          assert.equal(await loadBalancers.get(balanced), undefined);
          const status = await loadBalancers.ensure(balanced, nodes);
          const [ingress] = status.ingress ?? [];
          assert.ok(ingress?.ip ?? ingress?.hostname, 'ensure() must return an ip or a hostname');
          const known: Service = { ...balanced, status: { loadBalancer: status } };
          assert.deepEqual(await loadBalancers.ensure(known, nodes), status, 'the address must not change');
          await loadBalancers.update(known, []);
          assert.deepEqual(await loadBalancers.get(known), status);
        } finally {
          await loadBalancers.delete(balanced);
        }
        assert.equal(await loadBalancers.get(balanced), undefined);
      },
    });
  }
  if (routes) {
    const route = { node: node?.metadata?.name ?? 'conformance', cidr };
    const isListed = async (): Promise<boolean> => (await routes.list()).some((each) => each.cidr === cidr);
    checks.push({
      title: 'routes: create() adds a route, list() returns it, and delete() removes it',
      run: async () => {
        await routes.create(route);
        assert.equal(await isListed(), true);
        await routes.delete(route);
        assert.equal(await isListed(), false);
      },
    });
  }
  return checks;
}
