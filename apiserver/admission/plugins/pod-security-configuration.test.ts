import t from 'tap';
import { readPodSecurityConfiguration } from './pod-security-configuration.ts';

const head = { apiVersion: 'pod-security.admission.config.k8s.io/v1', kind: 'PodSecurityConfiguration' };

void t.test('readPodSecurityConfiguration uses privileged for missing levels', (t) => {
  const read = readPodSecurityConfiguration({
    ...head,
    defaults: { enforce: 'baseline', 'enforce-version': 'v1.30' },
    exemptions: { namespaces: ['kube-system'] },
  });
  t.strictSame(read, {
    defaults: {
      enforce: { level: 'baseline', version: 30 },
      audit: { level: 'privileged', version: 'latest' },
      warn: { level: 'privileged', version: 'latest' },
    },
    exemptions: { usernames: [], namespaces: ['kube-system'], runtimeClasses: [] },
  });
  t.end();
});

const refused: [title: string, given: unknown, message: RegExp][] = [
  ['another kind', { kind: 'X' }, /^a PodSecurityConfiguration of/],
  ['no configuration', undefined, /^a PodSecurityConfiguration of/],
  ['an unknown level', { ...head, defaults: { warn: 'x' } }, /^defaults\.warn: Invalid value: "x": must be one of/],
  ['an invalid version', { ...head, defaults: { 'audit-version': '1' } }, /^defaults\.audit-version: Invalid value/],
  ['an unknown field', { ...head, exemptions: { users: [] } }, /^unknown field "exemptions\.users"$/],
  [
    'names that are not strings',
    { ...head, exemptions: { usernames: [1] } },
    /^exemptions\.usernames\[0\] must be a string/,
  ],
];

void t.test('readPodSecurityConfiguration refuses invalid configurations', (t) => {
  for (const [title, given, message] of refused)
    t.throws(() => readPodSecurityConfiguration(given), { message }, title);
  t.end();
});
