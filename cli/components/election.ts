import { newIdentity } from '../../cluster/process.ts';
import type { FlagValues } from '../flags/flags.ts';

export function electionFrom(values: FlagValues) {
  return {
    identity: newIdentity(),
    leaderElect: values.boolean('leader-elect'),
    leaseDurationMs: values.number('leader-elect-lease-duration'),
    renewDeadlineMs: values.number('leader-elect-renew-deadline'),
    retryPeriodMs: values.number('leader-elect-retry-period'),
  };
}
