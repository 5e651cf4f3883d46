import t from 'tap';
import { podIpsOf } from './pod-ips.ts';

void t.test("a hostNetwork pod gets its node's IPs, except a simulated pod on a node with loopback IPs", (t) => {
  const pod = { spec: { hostNetwork: true, containers: [] } };
  const simulated = { network: { ip: '10.244.1.1', additionalIps: [{ ip: 'fd00::1' }] } };
  const real = { network: { ip: '', additionalIps: [] } };
  t.strictSame(podIpsOf(pod, simulated, ['10.95.0.2']), ['10.95.0.2']);
  t.strictSame(podIpsOf(pod, simulated, ['127.0.0.1', '::1']), ['10.244.1.1', 'fd00::1']);
  t.strictSame(podIpsOf(pod, real, ['127.0.0.1']), ['127.0.0.1']);
  t.strictSame(podIpsOf(pod, undefined, ['10.95.0.2']), []);
  t.end();
});
