import t from 'tap';
import type { Container, ContainerRestartRule } from '../types/core-v1.ts';
import { mayRestartAllContainers, restartsAllContainers, restartsOnExit } from './restart-policy.ts';

const rule = (operator: string, values: number[], action = 'Restart'): ContainerRestartRule => ({
  action,
  exitCodes: { operator, values },
});
const cases: [name: string, podPolicy: string, container: Partial<Container>, exitCodes: Record<number, boolean>][] = [
  ['a container without a policy uses the pod’s', 'OnFailure', {}, { 0: false, 1: true }],
  [
    'a container’s own policy can restart it although the pod’s policy would not',
    'Never',
    { restartPolicy: 'OnFailure' },
    { 0: false, 1: true },
  ],
  [
    'a container’s own policy can prevent a restart although the pod’s policy would restart it',
    'Always',
    { restartPolicy: 'Never' },
    { 0: false, 1: false },
  ],
  [
    'a rule takes precedence over the policy',
    'Never',
    { restartPolicy: 'Never', restartPolicyRules: [rule('In', [42, 43])] },
    { 0: false, 1: false, 42: true, 43: true },
  ],
  [
    'NotIn matches the exit codes that it does not list',
    'Never',
    { restartPolicy: 'Never', restartPolicyRules: [rule('NotIn', [0, 2])] },
    { 0: false, 1: true, 2: false, 137: true },
  ],
  ['rules need a restartPolicy on the container', 'Never', { restartPolicyRules: [rule('In', [42])] }, { 42: false }],
  [
    'a restart of all containers restarts this one, too',
    'Never',
    { restartPolicy: 'Never', restartPolicyRules: [rule('In', [42], 'RestartAllContainers')] },
    { 1: false, 42: true },
  ],
];
for (const [name, restartPolicy, more, exitCodes] of cases) {
  void t.test(`restartsOnExit: ${name}`, (t) => {
    const container = { name: 'c', ...more };
    const found = Object.keys(exitCodes).map((code) => [
      code,
      restartsOnExit(container, { restartPolicy, containers: [] }, Number(code)),
    ]);
    t.strictSame(Object.fromEntries(found), exitCodes);
    t.end();
  });
}

void t.test('the first matching rule decides whether all containers restart', (t) => {
  const restartPolicyRules = [rule('In', [1]), rule('In', [1, 2], 'RestartAllContainers')];
  const container = { name: 'c', restartPolicy: 'Never', restartPolicyRules };
  t.strictSame(
    [0, 1, 2].map((code) => restartsAllContainers(container, code)),
    [false, false, true],
  );
  t.ok(mayRestartAllContainers({ containers: [{ name: 'd' }], initContainers: [container] }));
  t.notOk(mayRestartAllContainers({ containers: [{ ...container, restartPolicyRules: [rule('In', [1])] }] }));
  t.end();
});
