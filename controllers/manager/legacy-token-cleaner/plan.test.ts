import t from 'tap';
import type { Secret, ServiceAccount } from '../../../api/types/core-v1.ts';
import { planTokenCleanup, isTrackedLongEnough } from './plan.ts';

const periodMs = 365 * 24 * 3_600_000;
const nowMs = Date.parse('2026-06-15T12:00:00Z');
const lister: ServiceAccount = { metadata: { name: 'a' }, secrets: [{ name: 'token' }] };
const secret = (labels: Record<string, string> = {}, more: Partial<Secret> = {}): Secret => ({
  type: 'kubernetes.io/service-account-token',
  metadata: { name: 'token', creationTimestamp: '2020-01-01T00:00:00Z', labels },
  ...more,
});
const used = (date: string) => ({ 'kubernetes.io/legacy-token-last-used': date });
const invalid = (date: string) => ({ 'kubernetes.io/legacy-token-invalid-since': date });

void t.test('planTokenCleanup invalidates, and later deletes, only generated tokens that are unused', (t) => {
  const young = { metadata: { name: 'token', creationTimestamp: '2026-01-01T00:00:00Z' } };
  const cases: [string, Secret, ServiceAccount | undefined, isMounted: boolean, string][] = [
    ['never used', secret(), lister, false, 'invalidate'],
    ['last used over a year ago', secret(used('2025-06-14')), lister, false, 'invalidate'],
    ['last used exactly a year ago', secret(used('2025-06-15')), lister, false, 'keep'],
    ['an unreadable date', secret(used('yesterday')), lister, false, 'keep'],
    ['created less than a year ago', secret({}, young), lister, false, 'keep'],
    ['another type', secret({}, { type: 'Opaque' }), lister, false, 'keep'],
    ['not generated: its service account does not list it', secret(), { metadata: { name: 'a' } }, false, 'keep'],
    ['without a service account', secret(), undefined, false, 'keep'],
    ['mounted by a pod', secret(), lister, true, 'keep'],
    ['invalid for less than a year', secret(invalid('2025-12-01')), lister, false, 'keep'],
    ['invalid for over a year', secret(invalid('2025-06-01')), lister, false, 'delete'],
  ];
  for (const [name, of, account, isMounted, expected] of cases)
    t.equal(planTokenCleanup(of, { account, isMounted, periodMs, nowMs }), expected, name);
  t.end();
});

void t.test('isTrackedLongEnough counts from the day after tracking began', (t) => {
  t.ok(isTrackedLongEnough('2025-06-14', periodMs, nowMs));
  t.notOk(isTrackedLongEnough('2025-06-15', periodMs, nowMs));
  t.notOk(isTrackedLongEnough(undefined, periodMs, nowMs));
  t.end();
});
