import t from 'tap';
import { controllerManagerFlags } from './component-flags.ts';
import { FlagValues, type FlagValue } from '../flags/flags.ts';
import { rangeSource } from './node-ranges.ts';

/** Calls `rangeSource` with the given flags. Of the other flags, strings have their defaults and the rest are unset. */
const sourceOf = (given: Readonly<Record<string, FlagValue>>) => {
  const defaults = controllerManagerFlags.map(
    ({ name, type, fallback }) => [name, type === 'text' ? fallback : undefined] as const,
  );
  return rangeSource(
    new FlagValues(controllerManagerFlags, new Map<string, FlagValue>([...defaults, ...Object.entries(given)])),
  );
};
const allocate = { 'allocate-node-cidrs': true };

void t.test('rangeSource reads the flags of kube-controller-manager', (t) => {
  t.equal(sourceOf({ 'cluster-cidr': ['10.244.0.0/16'] }), 'nobody');
  t.equal(sourceOf({ ...allocate, 'cidr-allocator-type': 'CloudAllocator' }), 'provider');
  const one = { ...allocate, 'cluster-cidr': ['10.244.0.0/16'], 'service-cluster-ip-range': ['10.96.0.0/16'] };
  t.hasStrict(sourceOf(one), { ranges: { maskSizes: [24], serviceCidrs: ['10.96.0.0/16'] } });
  t.match(sourceOf({ ...one, 'node-cidr-mask-size': 26 }), { ranges: { maskSizes: [26] } });
  const both = { ...allocate, 'cluster-cidr': ['10.244.0.0/16', 'fd00:244::/48'] };
  t.match(sourceOf(both), { ranges: { maskSizes: [24, 64] } });
  t.match(sourceOf({ ...both, 'node-cidr-mask-size-ipv6': 60 }), { ranges: { maskSizes: [24, 60] } });
  t.end();
});

const refused: readonly (readonly [given: Readonly<Record<string, FlagValue>>, words: RegExp])[] = [
  [{}, /needs --cluster-cidr/],
  [{ 'cluster-cidr': ['10.244.0.0'] }, /"10\.244\.0\.0" is not an IP range/],
  [{ 'cluster-cidr': ['10.1.0.0/16', '10.2.0.0/16'] }, /one of IPv4 and one of IPv6/],
  [{ 'cluster-cidr': ['10.1.0.0/16', 'fd00::/48'], 'node-cidr-mask-size': 24 }, /--node-cidr-mask-size-ipv4 and/],
  [{ 'cluster-cidr': ['10.1.0.0/16'], 'node-cidr-mask-size': 8 }, /choose from \/16 to \/32/],
  [{ 'cluster-cidr': ['10.1.0.0/16'], 'cidr-allocator-type': 'Other' }, /must be RangeAllocator or CloudAllocator/],
];
void t.test('rangeSource names invalid flags', (t) => {
  for (const [given, words] of refused) t.throws(() => sourceOf({ ...allocate, ...given }), words);
  t.end();
});

void t.test('a mask size of 0 means the default', (t) => {
  const zeros = { 'node-cidr-mask-size': 0, 'node-cidr-mask-size-ipv6': 0 };
  const source = sourceOf({ ...allocate, ...zeros, 'cluster-cidr': ['10.244.0.0/16', 'fd00:244::/48'] });
  t.hasStrict(source, { ranges: { maskSizes: [24, 64] } });
  t.end();
});
