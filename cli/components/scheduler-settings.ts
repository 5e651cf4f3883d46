import { readFileSync } from 'node:fs';
import { UserError } from '../../base/user-error.ts';
import { yamlText } from '../../base/text/yaml-text.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { readSchedulerConfiguration } from '../../controllers/scheduler/configuration/scheduler-configuration.ts';
import type { SchedulerConfiguration } from '../../controllers/scheduler/configuration/scheduler-configuration.ts';
import type { SchedulerOptions } from '../../controllers/scheduler/scheduler.ts';
import type { FlagValues } from '../flags/flags.ts';
import { electionFrom } from './election.ts';

export interface SchedulerSettings extends Omit<SchedulerOptions, 'client'> {
  readonly kubeconfig: string;
}

function configurationIn(path: string): SchedulerConfiguration {
  return withErrorPrefix(`--config ${path}`, () => readSchedulerConfiguration(yamlText(readFileSync(path))));
}

/** Merges the --config file with the flags. The flags' defaults apply only without --config. */
export function schedulerSettings(values: FlagValues): SchedulerSettings {
  const path = values.optional('config');
  const file = path === undefined ? undefined : configurationIn(path);
  if (file && values.isGiven('scheduler-name'))
    throw new UserError('--scheduler-name and --config cannot be used together; name the scheduler in a profile');
  const kubeconfig = values.optional('kubeconfig') ?? file?.kubeconfig;
  if (kubeconfig === undefined)
    throw new UserError('--kubeconfig is required, unless the file of --config names a kubeconfig');
  const fromFlags = electionFrom(values);
  if (file === undefined) return { kubeconfig, schedulerName: values.text('scheduler-name'), ...fromFlags };
  const { election, scheduling } = file;
  const choose = <K extends 'leaderElect' | 'leaseDurationMs' | 'renewDeadlineMs' | 'retryPeriodMs'>(
    flag: string,
    name: K,
  ) => (values.isGiven(flag) ? fromFlags[name] : election[name]);
  return {
    kubeconfig,
    ...scheduling,
    ...election,
    identity: fromFlags.identity,
    leaderElect: choose('leader-elect', 'leaderElect'),
    leaseDurationMs: choose('leader-elect-lease-duration', 'leaseDurationMs'),
    renewDeadlineMs: choose('leader-elect-renew-deadline', 'renewDeadlineMs'),
    retryPeriodMs: choose('leader-elect-retry-period', 'retryPeriodMs'),
  };
}
