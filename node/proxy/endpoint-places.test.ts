import t from 'tap';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import { endpointPlaces, localAddresses } from './endpoint-places.ts';

const view = { nodeName: 'n', zone: '', isSimulated: () => false };
const slice = (addresses: readonly string[], more: object = {}, conditions = {}): EndpointSlice => ({
  addressType: 'IPv4',
  ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
  endpoints: addresses.map((address) => ({ addresses: [address], nodeName: 'n', conditions })),
  ...more,
});

const cases: Readonly<Record<string, [slices: EndpointSlice[], places: string]>> = {
  'only endpoints that match the port’s name': [
    [slice(['10.0.0.2']), slice(['10.0.0.3'], { ports: [{ name: 'admin', port: 1 }] })],
    '10.0.0.2:8080',
  ],
  'no endpoints with another protocol': [
    [slice(['10.0.0.2'], { ports: [{ name: 'http', port: 1, protocol: 'UDP' }] })],
    '',
  ],
  'no endpoints with a port that is out of range': [
    [-1, 0, 65_535, 80_800].map((port) => slice(['10.0.0.2'], { ports: [{ name: 'http', port }] })),
    '10.0.0.2:65535',
  ],
  'only IPv4 endpoints': [[slice(['fd00::1'], { addressType: 'IPv6' }), slice(['10.0.0.2'])], '10.0.0.2:8080'],
  'an endpoint that is in two slices appears once': [
    [slice(['10.0.0.2'], {}, { ready: false }), slice(['10.0.0.2', '10.0.0.1'])],
    '10.0.0.1:8080,10.0.0.2:8080',
  ],
  'null ports or endpoints count as empty lists': [[slice([], { ports: null }), slice([], { endpoints: null })], ''],
};

void t.test('endpointPlaces finds the addresses and ports of a Service port in its slices', (t) => {
  for (const [name, [slices, wanted]] of Object.entries(cases)) {
    const places = endpointPlaces(slices, { name: 'http' }, 'IPv4', view);
    t.equal(places.map(({ ip, port }) => `${ip}:${port}`).join(), wanted, name);
    t.ok(places.every(({ isReady, isLocal }) => isReady && isLocal));
  }
  t.equal(localAddresses([slice([], { endpoints: null }), slice(['10.0.0.2', '10.0.0.3'])], view).size, 2);
  t.end();
});

void t.test('a terminating endpoint without the condition `serving` still serves', async (t) => {
  const slices = [slice(['10.0.0.2'], {}, { ready: false, terminating: true })];
  t.hasStrict(endpointPlaces(slices, { name: 'http' }, 'IPv4', view), [{ isLeaving: true }]);
});
