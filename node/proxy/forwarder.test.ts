import t from 'tap';
import { play, namespacesMissing as skip } from './testing/play-in-namespaces.ts';

const expected = {
  'each endpoint answers': 'a,b',
  'the node itself reaches the Service': 'a,b',
  'a node port': 'a',
  'other ports are refused': 'ECONNREFUSED',
  'internalTrafficPolicy: Local': 'a',
  'ClientIP affinity: number of endpoints': '1',
  'a UDP flow reaches the endpoint': 'a',
  'a UDP flow moves to the new endpoint': 'b',
  'a Service without endpoints refuses UDP': 'ECONNREFUSED',
  'a Service without endpoints refuses TCP': 'ECONNREFUSED',
};

void t.test('Services answer without nftables', { skip, timeout: 300_000 }, async (t) => {
  const seen = (await play('play-forwarder.ts')) as Record<string, string>;
  for (const [name, wanted] of Object.entries(expected)) t.equal(seen[name], wanted, name);
});
