import t from 'tap';
import type { Node } from '../../../api/types/core-v1.ts';
import { spreadOver, zoneSharesOf } from './topology.ts';

const node = (zone: string, cpu = '4', labels: Record<string, string> = {}, ready = 'True'): Node => ({
  metadata: { labels: { ...(zone !== '' && { 'topology.kubernetes.io/zone': zone }), ...labels } },
  status: { allocatable: { cpu }, conditions: [{ type: 'Ready', status: ready }] },
});
const spread = (shares: Record<string, number>, zones: string): string => {
  const found = spreadOver(
    new Map(Object.entries(shares)),
    zones.split('').map((zone) => ({ zone: zone.replace('-', '') })),
  );
  return 'zones' in found ? found.zones.join('') : found.problem;
};

void t.test('zoneSharesOf weights each zone by the CPUs of its ready worker nodes', (t) => {
  const control = node('c', '4', { 'node-role.kubernetes.io/control-plane': '' });
  const all = [node('a'), node('b', '12000m'), node('c', '4', {}, 'False'), control];
  t.strictSame(Object.fromEntries(zoneSharesOf(all) ?? []), { a: 0.25, b: 0.75 });
  t.equal(zoneSharesOf([node('a'), node('b'), node('')]), undefined, 'a node without a zone');
  t.equal(zoneSharesOf([node('a'), node('a')]), undefined, 'one zone');
  t.end();
});

void t.test('spreadOver gives each zone its share of endpoints, with as few cross-zone hints as possible', (t) => {
  t.equal(spread({ a: 0.5, b: 0.5 }, 'ab'), 'ab');
  t.equal(spread({ a: 0.5, b: 0.5 }, 'aaab'), 'aabb');
  t.equal(spread({ a: 0.25, b: 0.75 }, 'aaabbbbb'), 'aabbbbbb');
  t.equal(spread({ a: 0.5, b: 0.5 }, 'ccab'), 'abab', 'a zone without workers');
  t.match(spread({ a: 0.5, b: 0.5 }, 'a'), /^Insufficient number of endpoints \(1 endpoints, 2 zones\)/);
  t.match(spread({ a: 0.5, b: 0.5 }, 'aab'), /^Unable to allocate/);
  t.match(spread({ a: 0.5, b: 0.5 }, 'aab-'), /do not have a zone/);
  t.match(spreadOver(undefined, []), { problem: /^Insufficient Node information/ });
  t.end();
});
