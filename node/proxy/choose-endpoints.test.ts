import t from 'tap';
import { chooseEndpoints } from './choose-endpoints.ts';
import type { EndpointPlace } from './endpoint-places.ts';

const place = (ip: string, more: Partial<EndpointPlace> = {}): EndpointPlace => ({
  ip,
  port: 80,
  isLocal: false,
  isReady: true,
  isLeaving: false,
  forNodes: [],
  forZones: [],
  ...more,
});
const isLocal = true;
const leaving = { isReady: false, isLeaving: true };
const unready = { isReady: false };

const cases: Readonly<Record<string, [places: EndpointPlace[], cluster: string, local: string]>> = {
  'only ready endpoints': [[place('a'), place('b', { isLocal }), place('c', unready)], 'a,b', 'b'],
  'no terminating endpoints while others are ready': [[place('a', leaving), place('b')], 'b', ''],
  'terminating endpoints if none is ready': [[place('a', leaving), place('b', unready)], 'a', ''],
  'a terminating local endpoint, only for the Local policy': [
    [place('a', { isLocal, ...leaving }), place('b')],
    'b',
    'a',
  ],
  'endpoints with a hint for this zone': [[place('a', { forZones: ['z'] }), place('b', { forZones: ['y'] })], 'a', ''],
  'all endpoints, if one has no hint': [[place('a', { forZones: ['z'] }), place('b')], 'a,b', ''],
  'all endpoints, if no hint names this zone': [
    [place('a', { forZones: ['x'] }), place('b', { forZones: ['y'] })],
    'a,b',
    '',
  ],
  'node hints take precedence over zone hints': [
    [place('a', { forNodes: ['n'], forZones: ['z'] }), place('b', { forNodes: ['m'], forZones: ['z'] })],
    'a',
    '',
  ],
  'the zone’s endpoints, if no hint names this node': [
    [place('a', { forNodes: ['m'], forZones: ['z'] }), place('b', { forNodes: ['m'], forZones: ['y'] })],
    'a',
    '',
  ],
  'local endpoints regardless of their hints': [
    [place('a', { isLocal, forZones: ['y'] }), place('b', { forZones: ['z'] })],
    'b',
    'a',
  ],
};

void t.test('chooseEndpoints picks the endpoints for the traffic policies Cluster and Local', (t) => {
  for (const [name, [places, cluster, local]] of Object.entries(cases)) {
    const chosen = chooseEndpoints(places, { nodeName: 'n', zone: 'z' });
    const names = (list: readonly EndpointPlace[]): string => list.map(({ ip }) => ip).join();
    t.strictSame([names(chosen.cluster), names(chosen.local)], [cluster, local], name);
  }
  t.end();
});
