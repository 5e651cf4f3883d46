import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { nextPorts } from './open-ports.ts';

void t.test('two ports of a Service never move to the same host port', (t) => {
  const service = { spec: { ports: [80, 1080, 2080].map((port) => ({ port, protocol: 'TCP' })) } };
  const clashes = [];
  for (let seed = 0; seed < 100; seed++) {
    const random = seededRandom(seed);
    let open = nextPorts(service, '127.0.0.2');
    for (let round = 0; open !== undefined && round < 8; round++) {
      const ports = open.map(({ listen }) => listen.port);
      if (new Set(ports).size < ports.length) clashes.push({ seed, ports });
      const refused = ports.filter(() => random.below(2) === 0).map((port) => [port, 'EADDRINUSE']);
      open = nextPorts(service, '127.0.0.2', Object.fromEntries(refused), open);
    }
  }
  t.strictSame(clashes, []);
  t.end();
});
