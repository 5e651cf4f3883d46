import t from 'tap';
import { IpBlock } from './ip-block.ts';

const block = (cidr: string): IpBlock => {
  const parsed = IpBlock.parse(cidr);
  if (parsed === undefined) throw new Error(`${cidr} is not a block`);
  return parsed;
};

const cases = [
  { cidr: '10.96.0.0/16', family: 'IPv4', size: 65_536n, second: '10.96.0.1', subnet: '10.96.2.0/24', length: 24 },
  { cidr: '10.96.7.9/16', family: 'IPv4', size: 65_536n, second: '10.96.0.1', subnet: '10.96.2.0/24', length: 24 },
  {
    cidr: '255.255.255.0/24',
    family: 'IPv4',
    size: 256n,
    second: '255.255.255.1',
    subnet: '255.255.255.128/26',
    length: 26,
  },
  {
    cidr: 'fd00:10:96::/112',
    family: 'IPv6',
    size: 65_536n,
    second: 'fd00:10:96::1',
    subnet: 'fd00:10:96::200/120',
    length: 120,
  },
  {
    cidr: 'fd00:10:244::/56',
    family: 'IPv6',
    size: 2n ** 72n,
    second: 'fd00:10:244::1',
    subnet: 'fd00:10:244:2::/64',
    length: 64,
  },
  { cidr: '::/0', family: 'IPv6', size: 2n ** 128n, second: '::1', subnet: '8000::/2', length: 2 },
];
for (const { cidr, family, size, second, subnet, length } of cases) {
  void t.test(`IpBlock computes the size, addresses and subnets of ${cidr}`, (t) => {
    const own = block(cidr);
    t.equal(own.family, family);
    t.equal(own.size, size);
    t.equal(own.at(1), second);
    t.equal(own.offsetOf(second), 1n);
    t.equal(String(own.subnet(length, 2)), subnet);
    t.end();
  });
}

void t.test('IpBlock.offsetOf accepts only addresses of its own block and family', (t) => {
  t.equal(block('10.96.0.0/16').offsetOf('10.97.0.0'), undefined);
  t.equal(block('10.96.0.0/16').offsetOf('10.95.255.255'), undefined);
  t.equal(block('10.96.0.0/16').offsetOf('fd00::1'), undefined);
  t.equal(block('::/0').offsetOf('10.96.0.1'), undefined);
  t.equal(block('fd00::/64').offsetOf('nonsense'), undefined);
  t.equal(block('fd00::/64').offsetOf('FD00:0::5'), 5n, 'a non-canonical address is accepted');
  t.end();
});

void t.test('IpBlock.overlaps compares blocks of the same family', (t) => {
  t.ok(block('10.0.0.0/8').overlaps(block('10.96.0.0/16')));
  t.ok(block('10.96.0.0/16').overlaps(block('10.0.0.0/8')));
  t.notOk(block('10.96.0.0/16').overlaps(block('10.97.0.0/16')), 'adjacent blocks');
  t.ok(block('fd00::/48').overlaps(block('fd00:0:0:5::/64')));
  t.notOk(block('0.0.0.0/0').overlaps(block('::/0')));
  t.end();
});

void t.test('IpBlock.parse refuses invalid strings', (t) => {
  for (const text of ['', '10.96.0.0', '10.96.0.0/33', 'fd00::/129', 'fd00::/a', '10.96.0.0/16,fd00::/64'])
    t.equal(IpBlock.parse(text), undefined, text);
  t.end();
});
