import type { NetworkInterfaceInfo } from 'node:os';
import t from 'tap';
import { addressesOf, defaultInterface } from './machine-addresses.ts';

void t.test('defaultInterface chooses the default route with the lowest metric', (t) => {
  const head = 'Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT';
  const rest = '0\t0\t0';
  const routes = [
    head,
    `wlan0\t00000000\t0101A8C0\t0003\t0\t0\t600\t00000000\t${rest}`,
    `eth0\t00000000\t010200C0\t0003\t0\t0\t100\t00000000\t${rest}`,
    `cni0\t0000F40A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t${rest}`,
    '',
  ];
  t.equal(defaultInterface(routes.join('\n')), 'eth0');
  t.equal(defaultInterface(`${head}\n`), undefined);
  t.end();
});

void t.test('addressesOf returns an address for each family, but no link-local one', (t) => {
  const eth0 = ['192.0.2.7', '192.0.2.8', 'fe80::1', '2001:db8::7'].map((address) => ({ address }));
  const interfaces = { eth0: eth0 as NetworkInterfaceInfo[] };
  t.strictSame(addressesOf('eth0', ['IPv4'], interfaces), ['192.0.2.7']);
  t.strictSame(addressesOf('eth0', ['IPv6', 'IPv4'], interfaces), ['2001:db8::7', '192.0.2.7']);
  t.strictSame(addressesOf('eth1', ['IPv4'], interfaces), []);
  t.end();
});
