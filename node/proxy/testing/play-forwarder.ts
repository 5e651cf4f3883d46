/** Runs the userspace proxy on the node that `networks.sh` sets up. Sends test traffic; prints the results as JSON. */
import { execFileSync } from 'node:child_process';
import type { Service } from '../../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { silentLog } from '../../../base/log.ts';
import { Forwarder } from '../forwarder.ts';
import { Places, type PlaceName } from './places.ts';

const places = new Places();
const addresses = { a: '10.244.1.3', b: '10.244.1.4', r: '10.244.2.3' } as const;
/** x stands for another node, and r for an API server. */
const otherNodeIp = '198.51.100.7';
const view = { nodeName: 'node', zone: '', podCidrs: [], isSimulated: () => false, allNodeIps: () => [otherNodeIp] };
const api: Service = { metadata: { namespace: 'default', name: 'kubernetes' } };
const apiSlice: EndpointSlice = { addressType: 'IPv4', endpoints: [{ addresses: [addresses.r] }] };
const forwarder = new Forwarder(['IPv4'], silentLog);
const host = '10.96.0.50';

async function set(spec: Service['spec'], ...names: readonly (keyof typeof addresses)[]): Promise<void> {
  const ports = [
    { port: 80, nodePort: 30080 },
    { name: 'udp', port: 80, protocol: 'UDP' },
  ];
  const service: Service = { metadata: { namespace: 'x', name: 'web' }, spec: { clusterIP: host, ports, ...spec } };
  const slice: EndpointSlice = {
    addressType: 'IPv4',
    ports: ports.map(({ name = '', protocol = 'TCP' }) => ({ name, protocol, port: 8080 })),
    endpoints: names.map((name) => ({ addresses: [addresses[name]], nodeName: name === 'r' ? 'other' : 'node' })),
  };
  const slicesOf = (each: Service): EndpointSlice[] => [each === api ? apiSlice : slice];
  await forwarder.write([], { services: [api, service], service: () => service, slicesOf, view });
}

async function answersOf(from: PlaceName, port = 80, times = 24): Promise<string> {
  const all = await Promise.all(Array.from({ length: times }, () => places.tcp(from, host, port)));
  return [...new Set(all.map((text) => text.split(' ')[0] ?? ''))].sort().join();
}

await places.listen();
const results: Record<string, string> = {};
const ip = (line: string): string => execFileSync('ip', line.split(' '), { encoding: 'utf8' });
const routes = (): string => (ip('route show table all proto 77').match(/(?<=^local )\S+/gm) ?? []).join();
for (const left of ['10.96.0.49', host]) ip(`route add local ${left} dev lo proto 77`);
await set({}, 'a', 'b');
results['the routes of a killed proxy are removed'] = routes();
results['each endpoint answers'] = await answersOf('c');
results['the node itself reaches the Service'] = await answersOf('node');
results['a node port'] = await places.tcp('x', '10.95.0.2', 30080).then((text) => text.slice(0, 1).replace('b', 'a'));
results['other ports are refused'] = await places.tcp('c', host, 81);
await set({ internalTrafficPolicy: 'Local' }, 'a', 'r');
results['internalTrafficPolicy: Local'] = await answersOf('c');
await set({ sessionAffinity: 'ClientIP' }, 'a', 'b', 'r');
results['ClientIP affinity: number of endpoints'] = String((await answersOf('c')).split(',').length);
const nameAt = async (address: string, port: number): Promise<string> =>
  (await places.tcp('c', address, port)).split(' ')[0] ?? '';
await set({ externalIPs: ['203.0.113.9', '10.95.0.2', otherNodeIp, addresses.r] }, 'a');
results['an external IP'] = await nameAt('203.0.113.9', 80);
results['an external IP of this node'] = await nameAt('10.95.0.2', 80);
results['another node keeps an address that is an external IP'] = await nameAt(otherNodeIp, 8080);
results['an API server keeps an address that is an external IP'] = await nameAt(addresses.r, 8080);
await set({}, 'a');
results['this node keeps an address that was an external IP'] = await nameAt('10.95.0.2', 8080);
results['a UDP flow reaches the endpoint'] = (await places.udp('c', host, 80, 'flow')).slice(0, 1);
await set({}, 'b');
results['a UDP flow moves to the new endpoint'] = (await places.udp('c', host, 80, 'flow')).slice(0, 1);
await set({});
results['a Service without endpoints refuses UDP'] = await places.udp('c', host, 80, 'flow');
results['a Service without endpoints refuses TCP'] = await places.tcp('c', host, 80);
await forwarder.stop();
results['no route stays after a stop'] = routes();
places.end();
process.stdout.write(`${JSON.stringify(results)}\n`);
