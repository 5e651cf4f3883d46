import t from 'tap';
import { movedPortReason } from '../../api/extensions/moved-port.ts';
import { planBalancerPorts } from './plan-balancer-ports.ts';

void t.test('a local load balancer opens the address and ports that its status reports', (t) => {
  const service = (name: string, ip: string) => ({
    metadata: { name, namespace: 'n' },
    spec: { type: 'LoadBalancer', clusterIP: '10.96.0.5', ports: [{ port: 80 }, { port: 30_000, protocol: 'UDP' }] },
    status: {
      loadBalancer: { ingress: [{ ip, ports: [{ port: 80, protocol: 'TCP', error: movedPortReason(8080) }] }] },
    },
  });
  const web = { port: 8080, to: { host: '10.96.0.5', port: 80 } };
  const game = { port: 30_000, protocol: 'UDP', to: { host: '10.96.0.5', port: 30_000 } };
  t.strictSame(
    Object.fromEntries(planBalancerPorts([service('own', '127.25.43.51'), service('foreign', '192.0.2.1')])),
    {
      'n/own': [web, game].map((port) => ({ ...port, address: '127.25.43.51' })),
      'n/own at localhost': [web],
    },
  );
  t.end();
});

void t.test('internalTrafficPolicy does not apply to a load balancer', (t) => {
  const ports = [{ port: 80, nodePort: 30_080 }];
  const service = {
    metadata: { name: 'web', namespace: 'n' },
    spec: { type: 'LoadBalancer', clusterIP: '10.96.0.5', internalTrafficPolicy: 'Local', ports },
    status: { loadBalancer: { ingress: [{ ip: '127.25.43.51' }] } },
  };
  t.strictSame(planBalancerPorts([service]).get('n/web at localhost'), [{ port: 80, to: { port: 30_080 } }]);
  t.end();
});
