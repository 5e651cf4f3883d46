import t from 'tap';
import { halvesOf, PodAddresses } from './pod-addresses.ts';

void t.test('PodAddresses gives each pod an address of each range', (t) => {
  const addresses = new PodAddresses('10.244.1.0/29,fd00:10:244:1::/64');
  t.strictSame(addresses.take(), ['10.244.1.2', 'fd00:10:244:1::2']);
  addresses.reserve(['10.244.1.3', 'fd00:10:244:1::3', '192.0.2.1']);
  t.strictSame(addresses.take(), ['10.244.1.4', 'fd00:10:244:1::4']);
  t.end();
});

void t.test('PodAddresses allocates addresses in order, and reuses a released one after wrapping around', (t) => {
  const addresses = new PodAddresses('10.244.1.0/29');
  const all = Array.from({ length: 5 }, () => addresses.take()?.[0]);
  t.strictSame(all, ['10.244.1.2', '10.244.1.3', '10.244.1.4', '10.244.1.5', '10.244.1.6']);
  t.equal(addresses.take(), undefined);
  addresses.release(['10.244.1.4']);
  t.strictSame(addresses.take(), ['10.244.1.4']);
  t.end();
});

void t.test('if one family’s range is full, the pod gets no address of either family', (t) => {
  const addresses = new PodAddresses('10.244.1.0/30,fd00::/64');
  t.strictSame(addresses.take(), ['10.244.1.2', 'fd00::2']);
  t.equal(addresses.take(), undefined);
  addresses.release(['10.244.1.2']);
  t.strictSame(addresses.take(), ['10.244.1.2', 'fd00::4']);
  t.end();
});

void t.test('PodAddresses refuses invalid ranges', (t) => {
  for (const cidr of ['', '10.244.1.0', '10.244.1.0/31', 'fd00::/127', '10.0.0.0/4', '10.244.1.0/24,'])
    t.throws(() => new PodAddresses(cidr), { message: /invalid pod CIDR/ }, cidr);
  t.end();
});

void t.test('halvesOf divides the range of each family', (t) => {
  t.strictSame(halvesOf('10.244.1.0/24,fd00::/64'), ['10.244.1.0/25,fd00::/65', '10.244.1.128/25,fd00::8000:0:0:0/65']);
  t.strictSame(halvesOf('fd00::/126'), ['fd00::/126', 'fd00::/126'], 'a tiny range is not split');
  t.strictSame(halvesOf(''), ['', '']);
  t.end();
});
