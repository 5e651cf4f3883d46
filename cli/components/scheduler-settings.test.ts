import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { UserError } from '../../base/user-error.ts';
import { FlagValues } from '../flags/flags.ts';
import { schedulerFlags } from './component-flags.ts';
import { schedulerSettings } from './scheduler-settings.ts';

const head = 'apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n';

function settings(test: Test, file: string, flags: Readonly<Record<string, string | boolean | number>> = {}) {
  const config = join(test.testdir({ 'scheduler.yaml': head + file }), 'scheduler.yaml');
  const defaults = { 'scheduler-name': 'default-scheduler', 'leader-elect': true, 'leader-elect-retry-period': 2000 };
  const times = { 'leader-elect-lease-duration': 15_000, 'leader-elect-renew-deadline': 10_000 };
  const values = new Map(Object.entries({ ...defaults, ...times, config, ...flags }));
  return schedulerSettings(new FlagValues(schedulerFlags, values, new Set(Object.keys(flags))));
}

void t.test('scheduler flags override the configuration file, but their defaults do not', (t) => {
  const file = `clientConnection: { kubeconfig: k }
leaderElection: { leaderElect: false, retryPeriod: 5s }
profiles: [{ schedulerName: mine }]
`;
  t.hasStrict(settings(t, file), { kubeconfig: 'k', leaderElect: false, retryPeriodMs: 5000 });
  t.hasStrict(settings(t, file).profiles, [{ schedulerName: 'mine' }]);
  t.hasStrict(settings(t, file, { kubeconfig: 'other', 'leader-elect': true }), {
    kubeconfig: 'other',
    leaderElect: true,
  });
  t.end();
});

void t.test('the scheduler refuses an invalid file and names the field', (t) => {
  t.throws(() => settings(t, 'parallel: 3\n'), UserError);
  t.throws(() => settings(t, 'parallel: 3\n'), /--config .*scheduler\.yaml: parallel: unknown or unsupported field/);
  t.throws(() => settings(t, ''), /--kubeconfig is required/);
  t.throws(() => settings(t, '', { 'scheduler-name': 'x' }), /cannot be used together/);
  t.end();
});
