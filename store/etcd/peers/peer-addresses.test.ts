import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { PeerAddresses } from './peer-addresses.ts';

const names: Readonly<Record<string, string>> = { db1: '10.0.0.1', db2: '10.0.0.2' };

function addressesAt(clock = systemClock): { addresses: PeerAddresses; asked: string[] } {
  const asked: string[] = [];
  const resolve = async (host: string): Promise<string> => {
    asked.push(host);
    const address = names[host];
    if (address === undefined) throw new Error(`unknown host ${host}`);
    return address;
  };
  return { addresses: new PeerAddresses(resolve, clock), asked };
}

void t.test('spelledAs returns the known URLs that resolve to the same addresses', async (t) => {
  const known = [['http://db1:2380'], ['http://10.0.0.2:2380'], ['http://[::1]:80', 'http://10.0.0.3:80']];
  const cases: [name: string, given: string[], expected: string[]][] = [
    ['a host name matches a known IP address', ['http://db2:2380'], ['http://10.0.0.2:2380']],
    ['an IP address matches a known host name', ['http://10.0.0.1:2380'], ['http://db1:2380']],
    ['letter case is ignored', ['http://DB1:2380'], ['http://db1:2380']],
    ['URL order and IPv6 notation are ignored', ['http://10.0.0.3:80', 'http://[0:0:0:0:0:0:0:1]:80'], known[2]!],
    ['another port', ['http://db1:2381'], ['http://db1:2381']],
    ['another scheme', ['https://db1:2380'], ['https://db1:2380']],
  ];
  for (const [name, given, expected] of cases) {
    t.strictSame(await addressesAt().addresses.spelledAs(given, known), expected, name);
  }
});

void t.test('DNS is used only if no known URL matches exactly, and failed lookups are retried', async (t) => {
  const { addresses, asked } = addressesAt();
  await addresses.spelledAs(['http://db1:1'], [['http://db2:1'], ['http://db1:1']]);
  t.strictSame(asked, []);

  let nowMs = 0;
  const clock = {
    ...systemClock,
    monotonicMs: () => nowMs,
    after: (ms: number, action: () => void) => {
      nowMs += ms;
      queueMicrotask(action);
      return () => {};
    },
  };
  const patient = addressesAt(clock);
  t.strictSame(await patient.addresses.spelledAs(['http://gone:1'], [['http://db1:1']]), ['http://gone:1']);
  t.equal(patient.asked.filter((host) => host === 'gone').length, 31, 'retried each second for half a minute');
});

void t.test('an advertised URL is replaced by the --initial-cluster URL with the same address', async (t) => {
  const options = {
    name: 'a',
    initialCluster: { a: ['http://db1:1'] },
    initialAdvertisePeerUrls: ['http://10.0.0.1:1'],
  };
  const { initialAdvertisePeerUrls } = await addressesAt().addresses.advertised(options);
  t.strictSame(initialAdvertisePeerUrls, ['http://db1:1']);
});
