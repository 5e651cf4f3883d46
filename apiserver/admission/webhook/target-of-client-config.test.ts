import t from 'tap';
import type { Egress } from '../../egress/egress.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { targetOfClientConfig } from './target-of-client-config.ts';

void t.test("targetOfClientConfig spreads calls over the ready endpoints of a Service's first IP family", async (t) => {
  const slice = {
    metadata: { labels: { 'kubernetes.io/service-name': 'hook' } },
    addressType: 'IPv4',
    ports: [{ port: 8443 }],
    endpoints: [
      { addresses: ['192.0.2.1'] },
      { addresses: ['192.0.2.2'], conditions: { ready: false } },
      { addresses: ['192.0.2.3'] },
    ],
  };
  const ipv6 = { ...slice, addressType: 'IPv6', endpoints: [{ addresses: ['2001:db8::1'] }] };
  const spec = { ports: [{ port: 443 }], ipFamilies: ['IPv4', 'IPv6'] };
  const store = { get: () => ({ spec }), list: () => [slice, ipv6] } as unknown as ObjectStore;
  const egress = { refusalOf: () => undefined } as unknown as Egress;
  const config = { service: { namespace: 'default', name: 'hook' } };
  const targets = await Promise.all(Array.from({ length: 100 }, () => targetOfClientConfig(config, store, egress)));
  t.strictSame(new Set(targets.map(({ endpoint }) => endpoint?.host)), new Set(['192.0.2.1', '192.0.2.3']));
});
