import t from 'tap';
import { CachedObject } from './cached-object.ts';
import type { KeyValue } from './etcd-client.ts';

function specOfStored(spec: object): unknown {
  const stored = { kind: 'CustomResourceDefinition', apiVersion: 'apiextensions.k8s.io/v1beta1', spec };
  const value = new TextEncoder().encode(JSON.stringify(stored));
  return CachedObject.decode({ key: 'a', value, modRevision: 2 } as KeyValue).object.spec;
}

void t.test('a CRD that kube-apiserver stored as v1beta1 keeps its schema, columns and webhook', (t) => {
  const schema = { openAPIV3Schema: { type: 'object' } };
  const shared = { subresources: { status: {} }, selectableFields: [{ jsonPath: '.size' }] };
  const clientConfig = { url: 'https://example.com' };
  const stored = {
    ...shared,
    validation: schema,
    version: 'v1',
    versions: [{ name: 'v1' }, { name: 'v2', additionalPrinterColumns: [{ name: 'Size', JSONPath: '.size' }] }],
    conversion: { strategy: 'Webhook', webhookClientConfig: clientConfig, conversionReviewVersions: ['v1'] },
    preserveUnknownFields: false,
  };
  t.strictSame(specOfStored(stored), {
    versions: [
      { name: 'v1', schema, ...shared },
      { name: 'v2', schema, ...shared, additionalPrinterColumns: [{ name: 'Size', jsonPath: '.size' }] },
    ],
    conversion: { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } },
  });
  t.end();
});

void t.test('a definition from before v1 gets the defaults of v1beta1', (t) => {
  t.strictSame(specOfStored({ version: 'v1' }), {
    versions: [{ name: 'v1', served: true, storage: true }],
    conversion: { strategy: 'None' },
    preserveUnknownFields: true,
  });
  t.end();
});
