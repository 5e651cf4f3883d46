import t from 'tap';
import { benchOptionsOf, type BenchFlags } from './bench.ts';

const optionsOf = (flags: Partial<BenchFlags>) => benchOptionsOf({ duration: '1s', ...flags });

void t.test('bench refuses flags that are invalid or would have no effect', (t) => {
  const cases: [Partial<BenchFlags>, RegExp][] = [
    [{ replicas: '2' }, /^--replicas must be 1, 3, 5 or 7/],
    [{ replicas: '1', killLeader: true }, /^--kill-leader needs 3 replicas/],
    [{ duration: '2h' }, /^--duration must be from 100ms to 60s/],
    [{ endpoints: 'h:1', killLeader: true }, /^--kill-leader is for temporary clusters/],
    [{ endpoints: 'h:port' }, /^--endpoints: "http:\/\/h:port" is not a URL/],
    [{ only: 'api', against: 'etcd' }, /^--against is for the store/],
    [{ against: 'no-such-etcd' }, /^--against: no-such-etcd is not in PATH/],
    [{ against: process.execPath }, /is not etcd's server$/],
    [{ cacert: 'ca.crt' }, /^--cacert needs --endpoints/],
    [{ image: 'pause' }, /^--image needs --kubeconfig/],
  ];
  for (const [flags, message] of cases) t.throws(() => optionsOf(flags), { message });
  t.end();
});

void t.test('--endpoints starts no cluster, and the reported command omits the password', (t) => {
  const { command, storeSizes, clusterSizes, store } = optionsOf({ endpoints: 'a:1, b:2', user: 'ann:secret' });
  t.strictSame([storeSizes, clusterSizes, store?.urls], [[], [], ['http://a:1', 'http://b:2']]);
  t.strictSame(store?.access.user, { name: 'ann', password: 'secret' });
  t.notMatch(command, /secret/);
  t.end();
});

void t.test('--insecure-skip-tls-verify turns TLS on for endpoints without a scheme', (t) => {
  const { store } = optionsOf({ endpoints: 'a:1,http://b:2', insecureSkipTlsVerify: true });
  t.strictSame(store?.urls, ['https://a:1', 'http://b:2']);
  t.end();
});
