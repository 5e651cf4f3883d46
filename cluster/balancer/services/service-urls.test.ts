import t from 'tap';
import type { Service, ServicePort } from '../../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { serviceUrls } from './service-urls.ts';
import { unavailableReasonOf } from './unavailable-reason.ts';

const service = (type: string, ports: ServicePort[], ingress: object[] = []): Service => ({
  metadata: { name: 'web', namespace: 'shop' },
  spec: { type, ports, selector: { app: 'web' } },
  status: { loadBalancer: { ingress } },
});

const cases: readonly (readonly [what: string, service: Service, urls: string[]])[] = [
  ['a ClusterIP gets a .localhost URL', service('ClusterIP', [{ port: 80 }]), ['http://web.shop.localhost:6444']],
  [
    'each port besides the main one gets its own host name',
    service('ClusterIP', [
      { name: 'metrics', port: 90 },
      { name: 'http', port: 80 },
    ]),
    ['http://metrics.web.shop.localhost:6444', 'http://web.shop.localhost:6444'],
  ],
  ['a NodePort', service('NodePort', [{ port: 80, nodePort: 30080 }]), ['http://127.0.0.1:30080']],
  [
    'a load balancer',
    service('LoadBalancer', [{ port: 80, nodePort: 30080 }], [{ ip: '127.9.9.9' }]),
    ['http://127.9.9.9'],
  ],
  [
    'a load balancer without an address yet',
    service('LoadBalancer', [{ port: 80 }]),
    ['http://web.shop.localhost:6444'],
  ],
  [
    'a port that the load balancer could not open',
    service(
      'LoadBalancer',
      [{ port: 80, nodePort: 30080 }],
      [{ ip: '127.0.0.1', ports: [{ port: 80, protocol: 'TCP', error: 'x/y' }] }],
    ),
    ['http://127.0.0.1:30080'],
  ],
  [
    'a load balancer that listens on a different port',
    service(
      'LoadBalancer',
      [{ port: 80 }],
      [{ ip: '127.9.9.9', ports: [{ port: 80, protocol: 'TCP', error: 'kuorum.dev/open-at-8080' }] }],
    ),
    ['http://127.9.9.9:8080'],
  ],
  [
    'a load balancer that has moved the UDP port of the same number',
    service(
      'LoadBalancer',
      [{ port: 443, protocol: 'UDP' }, { port: 443 }],
      [
        {
          ip: '127.9.9.9',
          ports: [
            { port: 443, protocol: 'UDP', error: 'kuorum.dev/open-at-8443' },
            { port: 443, protocol: 'TCP' },
          ],
        },
      ],
    ),
    ['https://127.9.9.9'],
  ],
  [
    'a load balancer address that only nodes can reach',
    service('LoadBalancer', [{ port: 80, nodePort: 30080 }], [{ ip: '192.0.2.7' }]),
    ['http://127.0.0.1:30080'],
  ],
  ['HTTPS', service('NodePort', [{ port: 443, nodePort: 30443 }]), ['https://127.0.0.1:30443']],
  ['a database', service('NodePort', [{ name: 'redis', port: 6379, nodePort: 30001 }]), ['127.0.0.1:30001']],
  ['UDP', service('NodePort', [{ port: 53, nodePort: 30053, protocol: 'UDP' }]), []],
];
for (const [what, object, urls] of cases) {
  void t.test(`serviceUrls: ${what}`, (t) => {
    t.strictSame(serviceUrls(object, 6444), urls);
    t.end();
  });
}

const slice = (address: string, nodeName: string, ready = true): EndpointSlice => ({
  metadata: { name: 'web-1' },
  addressType: 'IPv4',
  endpoints: [{ addresses: [address], nodeName, conditions: { ready } }],
  ports: [],
});
const nodes = [
  { name: 'real', addresses: ['10.95.0.2'], podCidr: '10.244.1.0/24', kind: 'real' as const },
  { name: 'simulated', addresses: ['10.95.0.3'], podCidr: '10.244.2.0/24', kind: 'simulated' as const },
];
const silences: readonly (readonly [what: string, slices: EndpointSlice[], kind: string | undefined])[] = [
  ['without pods', [], 'waiting'],
  ['a pod that is not ready', [slice('10.244.1.2', 'real', false)], 'waiting'],
  ['a pod of a simulated node', [slice('10.244.2.2', 'simulated')], 'simulated'],
  ['a pod on a real node whose address marks it as simulated', [slice('10.244.1.200', 'real')], 'simulated'],
  ['a simulated pod and a real one', [slice('10.244.1.200', 'real'), slice('10.244.1.2', 'real')], undefined],
];
for (const [what, slices, kind] of silences) {
  void t.test(`unavailableReasonOf: ${what}`, (t) => {
    t.equal(unavailableReasonOf(service('ClusterIP', [{ port: 80 }]), slices, nodes)?.kind, kind);
    t.end();
  });
}
