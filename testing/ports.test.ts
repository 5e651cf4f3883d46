import t from 'tap';
import { freePort, freePorts } from './ports.ts';

void t.test('a recent port is not returned again, even after every port has been used', async (t) => {
  const ports = await freePorts(1500);
  t.strictSame(
    ports.filter((port, i) => ports.slice(i + 1, i + 50).includes(port)),
    [],
  );
});

void t.test('concurrent callers get different ports', async (t) => {
  const ports = await Promise.all(Array.from({ length: 50 }, freePort));
  t.equal(new Set(ports).size, ports.length);
});
