/**
 * Checks that a cloud provider behaves as the cloud controllers require.
 * Each check removes the load balancers and routes that it creates.
 */
import assert from 'node:assert/strict';
import type { Node, Service } from '../../api/types/core-v1.ts';
import { isObject } from '../../base/json-object.ts';
import { closest } from '../../base/text/suggest.ts';
import { CheckedProvider, resultChecks } from './checked-provider.ts';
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

const unknownNode: Node = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'conformance', uid: '00000000-0000-4000-8000-000000000002', labels: {}, annotations: {} },
  spec: {},
  status: { addresses: [], conditions: [] },
};

/** Checks that each part has all its methods. Allows extra properties, unless one looks like a misspelled part. */
function checkParts(provider: CloudProvider): void {
  const properties = provider as unknown as Readonly<Record<string, unknown>>;
  for (const [part, methods] of Object.entries(resultChecks)) {
    const missingIn = (value: unknown): string[] =>
      Object.keys(methods).filter((method) => !isObject(value) || typeof value[method] !== 'function');
    if (properties[part]) {
      const missing = missingIn(properties[part]);
      assert.ok(missing.length === 0, `${part} lacks ${missing.join('(), ')}()`);
    } else {
      const alike = Object.keys(properties).filter((key) => missingIn(properties[key]).length === 0);
      const typo = closest(part, alike);
      assert.ok(typo === undefined, `${typo} is not a part of a provider. Did you mean ${part}?`);
    }
  }
  const { instances, loadBalancers, routes } = provider;
  assert.ok(instances || loadBalancers || routes, 'it has none of instances, loadBalancers and routes');
}

/** Returns the checks for the interfaces that the provider implements: instances, loadBalancers and routes. */
export function providerChecks(provider: CloudProvider, { node }: ConformanceSubjects = {}): ConformanceCheck[] {
  const checked = provider instanceof CheckedProvider ? provider : new CheckedProvider(provider);
  const { name, instances, loadBalancers, routes } = checked;
  const checks: ConformanceCheck[] = [
    {
      title: 'has a name that is valid as the URL scheme of a providerID',
      run: async () => assert.match(name, /^[a-z][a-z\d+.-]*$/),
    },
    {
      title: 'has at least one part, and each part has all its methods',
      run: async () => checkParts(checked.original),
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
  } else if (instances) {
    checks.push({
      title: 'instances: exists() answers for an unknown node (not checked: metadata() and isShutDown())',
      run: async () => void (await instances.exists(unknownNode)),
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
        try {
          assert.equal(await isListed(), true);
        } finally {
          await routes.delete(route);
        }
        assert.equal(await isListed(), false);
      },
    });
  }
  return checks;
}
