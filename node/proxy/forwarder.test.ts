import t from 'tap';
import { play, namespacesMissing as skip } from './testing/play-in-namespaces.ts';

const expected = {
  'each endpoint answers': 'a,b',
  'the node is a client, too': 'a,b',
  'a node port': 'a',
  'other ports are refused': 'ECONNREFUSED',
  'internalTrafficPolicy: Local': 'a',
  'ClientIP affinity: number of endpoints': '1',
  'a UDP flow': 'a',
  'follows its endpoint': 'b',
  'without endpoints it is refused': 'ECONNREFUSED',
  'and so are connections': 'ECONNREFUSED',
};

void t.test('Services answer without nftables', { skip, timeout: 300_000 }, async (t) => {
  const seen = (await play('play-forwarder.ts')) as Record<string, string>;
  for (const [name, wanted] of Object.entries(expected)) t.equal(seen[name], wanted, name);
});
