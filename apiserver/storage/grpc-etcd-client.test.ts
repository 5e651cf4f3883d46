import t from 'tap';
import { addressOf } from '../../base/net/host-port.ts';
import { memberUrl } from './grpc-etcd-client.ts';

void t.test('a member is dialled at the port of its URL, or else at 2379', (t) => {
  for (const start of ['etcd', 'http://10.0.0.1', 'https://etcd', 'https://[fd00::1]']) {
    t.equal(addressOf(memberUrl(start)).port, 2379);
    for (const end of ['80', '443', '443/', '2380']) {
      t.equal(addressOf(memberUrl(`${start}:${end}`)).port, Number.parseInt(end, 10), `${start}:${end}`);
    }
  }
  t.end();
});
