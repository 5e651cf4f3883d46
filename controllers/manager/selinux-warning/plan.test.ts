import t from 'tap';
import type { Pod, SELinuxOptions } from '../../../api/types/core-v1.ts';
import { conflictsOf, labelsOf, useOf } from './plan.ts';

const podOf = (name: string, options: SELinuxOptions, policy?: string): Pod => ({
  metadata: { name, namespace: 'n' },
  spec: {
    securityContext: { seLinuxOptions: options, seLinuxChangePolicy: policy },
    containers: [
      { name: 'a', volumeMounts: [{ name: 'v', mountPath: '/v' }] },
      { name: 'b', securityContext: { seLinuxOptions: { level: 's0:c9' } } },
    ],
  },
});

void t.test('labelsOf looks only at the containers that mount the volume', (t) => {
  t.strictSame(labelsOf(podOf('p', { level: 's0:c1,c2' }), 'v'), [':::s0:c1,c2']);
  t.strictSame(labelsOf(podOf('p', {}), 'v'), ['']);
  t.strictSame(labelsOf(podOf('p', {}), 'w'), []);
  t.end();
});

void t.test('conflictsOf returns an event for each of two pods that cannot share a volume', (t) => {
  const use = (name: string, label: string, policy?: string) => useOf(podOf(name, {}, policy), label);
  const reasons = (a: string, b: string, policy?: string): string =>
    conflictsOf(use('a', a), use('b', b, policy))
      .map(({ pod, reason }) => `${pod} ${reason.replace('SELinux', '')}`)
      .join(', ');
  t.equal(reasons(':::s0:c1', ':::s0:c1'), '');
  t.equal(
    reasons(':::s0:c1', 'u:r:t:s0:c1'),
    '',
    'no conflict, because empty label fields may default to the values of the other label',
  );
  t.equal(reasons(':::s0:c1', ':::s0:c2'), 'n/a LabelConflict, n/b LabelConflict');
  t.match(reasons(':::s0:c1', ':::s0:c1', 'Recursive'), /^n\/a ChangePolicyConflict, n\/b ChangePolicyConflict/);
  t.equal(reasons('', ''), '');
  const [first] = conflictsOf(use('a', ':::s0:c1'), use('b', ':::s0:c2'));
  t.match(first?.message, /^SELinuxLabel ":::s0:c1" conflicts with pod b that uses the same volume/);
  t.end();
});
