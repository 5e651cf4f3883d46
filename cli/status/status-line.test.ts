import { stripVTControlCharacters } from 'node:util';
import t from 'tap';
import type { ClusterStatus } from '../../cluster/members/status/cluster-status.ts';
import { statusLine } from './status-line.ts';

const replica = { health: 'healthy', revision: 123456, term: 12 };
const status = {
  replicas: [{ ...replica, name: 'replica-1', role: 'leader' }, replica, replica],
  nodes: [{ ready: 'True' }, { ready: 'False' }],
  pulls: [{ name: 'docker.io/library/nginx:1', receivedBytes: 30e6, totalBytes: 70e6 }],
} as unknown as ClusterStatus;

void t.test('statusLine is never wider than the terminal, and drops the least important parts first', (t) => {
  const whole = '●  replicas 3/3  leader replica-1 (term 12)  revision 123456  nodes 1/2 ready  pulling nginx:1 (42 %)';
  t.equal(stripVTControlCharacters(statusLine(status)), whole);
  t.equal(stripVTControlCharacters(statusLine(status, 0)), whole, 'a terminal without a size');
  for (let columns = 1; columns <= 120; columns++) {
    const line = stripVTControlCharacters(statusLine(status, columns));
    t.ok(line.length < Math.max(2, columns), `${columns} columns: ${line}`);
  }
  t.match(stripVTControlCharacters(statusLine(status, 40)), /^● {2}replicas 3\/3 .*leader replica-1/);
  t.end();
});
