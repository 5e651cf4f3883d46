import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { eventually } from '../../testing/eventually.ts';
import { etcdWire } from './etcd-channel.ts';
import { EtcdEndpoints } from './etcd-endpoints.ts';
import type { EtcdTransport } from './etcd-transport.ts';

void t.test(
  'without a quorum, EtcdEndpoints logs only its first failover, until a member has a leader again',
  async (t) => {
    let leader = 0n;
    const status = etcdWire.codec('etcdserverpb.StatusResponse');
    const transport: EtcdTransport = {
      unary: () => Promise.resolve(status.encode({ version: '3.6.0', leader })),
      stream: () => t.fail('unexpected watch') as never,
      close: () => {},
    };
    const said: string[] = [];
    const log = { ...silentLog, info: (_: object, message: string) => void said.push(message) };
    const endpoints = new EtcdEndpoints(['http://a', 'http://b', 'http://c'], () => transport, log);
    t.teardown(() => endpoints.close());
    for (let i = 0; i < 50; i++) endpoints.avoid(endpoints.pick());
    t.strictSame(said, ['using another store member']);
    leader = 7n;
    await eventually('the members have a leader again', () => {
      endpoints.avoid(endpoints.pick());
      return said.length === 2;
    });
  },
);

void t.test('EtcdEndpoints switches back to its first endpoint once that member has recovered', async (t) => {
  const status = etcdWire.codec('etcdserverpb.StatusResponse');
  const open = new Set<string>();
  const connect = (url: string): EtcdTransport => {
    open.add(url);
    return {
      unary: () => Promise.resolve(status.encode({ version: '3.6.0', leader: 7n })),
      stream: () => t.fail('unexpected watch') as never,
      close: () => void open.delete(url),
    };
  };
  const endpoints = new EtcdEndpoints(['http://own', 'http://other'], connect, silentLog);
  t.teardown(() => endpoints.close());
  endpoints.avoid(endpoints.pick());
  const other = endpoints.pick();
  t.equal(other.url, 'http://other');
  await other.ping();
  await eventually('the first endpoint is in use again', () => endpoints.pick().url === 'http://own');
  t.strictSame([...open].sort(), ['http://other', 'http://own'], 'the old connection stays open for its watches');
  await eventually('the other connection is closed', () => !open.has('http://other'));
  t.ok(open.has('http://own'));
});
