import t from 'tap';
import type { IPAddress, ServiceCIDR } from '../../../api/types/networking-v1.ts';
import { finalizer, planRange, rangeCanAllocate, type RangeStep } from './plan.ts';

const nowMs = Date.parse('2026-01-01T00:01:00Z');
const ready = { type: 'Ready', reason: '', message: 'Kubernetes Service CIDR is ready', lastTransitionTime: '' };
const range = (name: string, cidrs: string, deletionTimestamp?: string, status?: string): ServiceCIDR => ({
  metadata: { name, finalizers: [finalizer], deletionTimestamp },
  spec: { cidrs: cidrs.split(' ') },
  status: { conditions: status ? [{ ...ready, status }] : [] },
});
const address = (name: string, managedBy = 'ipallocator.k8s.io'): IPAddress => ({
  metadata: { name, labels: { 'ipaddress.kubernetes.io/managed-by': managedBy } },
});

void t.test('planRange protects a range with a finalizer until it is deleted and no Service needs it', (t) => {
  const main = range('main', '10.96.0.0/16', undefined, 'True');
  const gone = '2026-01-01T00:00:00Z';
  const cases: [string, ServiceCIDR, IPAddress[], RangeStep | undefined][] = [
    ['a new range gets its finalizer', { ...main, metadata: { name: 'new' } }, [], { action: 'protect' }],
    [
      'a range with the finalizer becomes ready',
      range('new', '10.97.0.0/16'),
      [],
      { action: 'report', ready: { status: 'True' } } as RangeStep,
    ],
    ['a ready range needs no change', range('new', '10.97.0.0/16', undefined, 'True'), [], undefined],
    [
      'a deleted range is released if unused',
      range('old', '10.97.0.0/16', gone),
      [address('10.96.0.1')],
      { action: 'release' },
    ],
    [
      'a range that was just deleted is not released yet',
      range('old', '10.97.0.0/16', '2026-01-01T00:00:55Z'),
      [],
      { action: 'wait', ms: 5_000 },
    ],
    [
      'an allocated address blocks the deletion',
      range('old', '10.97.0.0/16', gone),
      [address('10.97.0.9')],
      { action: 'report', ready: { status: 'False', reason: 'Terminating' } } as RangeStep,
    ],
    [
      'an address that another range covers does not block the deletion',
      range('old', '10.96.7.0/24', gone),
      [address('10.96.7.9')],
      { action: 'release' },
    ],
    [
      'an address that another allocator manages does not block the deletion',
      range('old', '10.97.0.0/16', gone),
      [address('10.97.0.9', 'me')],
      { action: 'release' },
    ],
    [
      'an IPv6 address blocks the deletion of a dual-stack range',
      range('old', '10.96.7.0/24 fd00::/112', gone),
      [address('fd00::9')],
      { action: 'report', ready: { status: 'False' } } as RangeStep,
    ],
  ];
  for (const [name, of, addresses, expected] of cases) {
    const step = planRange(of, [main, of], addresses, nowMs);
    if (expected === undefined) t.equal(step, undefined, name);
    else t.match(step, expected, name);
  }
  t.end();
});

void t.test('rangeCanAllocate leaves out the network and the broadcast address', (t) => {
  const small = range('small', '10.0.0.0/30 fd00::/126');
  const offered = ['10.0.0.0', '10.0.0.1', '10.0.0.3', 'fd00::', 'fd00::3', '10.0.1.1'];
  t.strictSame(
    offered.filter((ip) => rangeCanAllocate(small, ip)),
    ['10.0.0.1', 'fd00::3'],
  );
  t.end();
});
