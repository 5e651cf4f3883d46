import t from 'tap';
import { applyPatch, parsePatch } from '../../../api/patch/apply-patch.ts';
import type { PodCondition, PodStatus } from '../../../api/types/core-v1.ts';
import { statusPatch } from './status-patch.ts';

const pod = { group: '', version: 'v1', kind: 'Pod' };
const since = '2026-01-01T00:00:00Z';

/** The status after the API server has applied the patch. */
function applied(before: PodStatus, wanted: PodStatus, stored = before): unknown {
  const patch = statusPatch(before, wanted);
  const object = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, status: stored };
  return patch === undefined
    ? 'unchanged'
    : applyPatch(object, parsePatch(Buffer.from(JSON.stringify({ status: patch })), 'strategic'), pod, 'Ignore').object[
        'status'
      ];
}

const ready: PodCondition = { type: 'Ready', status: 'True', lastTransitionTime: since };
const unready: PodCondition = { ...ready, status: 'False', reason: 'ContainersNotReady', message: 'unready: [c]' };
const others: PodCondition = { type: 'example.com/gate', status: 'True', reason: 'Theirs', lastTransitionTime: since };
const ips = (...all: string[]): PodStatus => ({ podIP: all[0], podIPs: all.map((ip) => ({ ip })) });

const cases: [name: string, before: PodStatus, wanted: PodStatus, after: unknown][] = [
  ['the reason is cleared when the pod becomes ready', { conditions: [unready] }, { conditions: [ready] }, [ready]],
  [
    'conditions set by others are kept',
    { conditions: [others, unready] },
    { conditions: [ready, others] },
    [ready, others],
  ],
  ['only the phase changes', { conditions: [others] }, { phase: 'Failed', conditions: [others] }, [others]],
  ['no change', { conditions: [others, ready] }, { conditions: [ready, others] }, 'unchanged'],
];
for (const [name, before, wanted, after] of cases) {
  void t.test(`statusPatch: ${name}`, async (t) => {
    const status = applied(before, wanted);
    const conditions = typeof status === 'object' ? (status as PodStatus).conditions : undefined;
    const sorted = conditions
      ?.map((condition) => Object.fromEntries(Object.entries(condition).filter(([key]) => key !== 'lastProbeTime')))
      .toSorted((a, b) => (String(a['type']) < String(b['type']) ? -1 : 1));
    t.strictSame(sorted ?? status, after);
  });
}

void t.test('statusPatch: a new address replaces the old one', async (t) => {
  t.strictSame(applied(ips('10.0.0.1'), ips('10.0.0.2')), ips('10.0.0.2'));
  t.equal(applied(ips('10.0.0.2'), ips('10.0.0.2')), 'unchanged');
});

void t.test('statusPatch: a readiness gate that a controller has just set is not reverted', async (t) => {
  const stale = { ...others, status: 'False' };
  const stored = { conditions: [unready, others] };
  const after = applied({ conditions: [unready, stale] }, { conditions: [ready, stale] }, stored) as PodStatus;
  t.strictSame(
    after.conditions?.map(({ status }) => status),
    ['True', 'True'],
  );
});
