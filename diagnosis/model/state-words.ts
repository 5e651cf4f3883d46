/** An object's health: `good` is healthy and not highlighted, `wait` may recover by itself, and `bad` will not. */
export type Level = 'good' | 'wait' | 'bad';
/** The sort order: the worst level comes first. */
export const levelRanks: Readonly<Record<Level, number>> = { bad: 0, wait: 1, good: 2 };

const badWords =
  /^(.*BackOff|.*Err(or)?|Err.*|Failed|FailedMount|OOMKilled|Evicted|Lost|Unknown|NotReady.*|InvalidImageName|CreateContainer.*|DeadlineExceeded|BackoffLimitExceeded|NodeLost|Expired|Denied|ContainerCannotRun|RunContainerError|StartError|ExitCode:.*|Signal:.*|OutOf.*|ContainerStatusUnknown|SysctlForbidden|NodeAffinity|NodePorts)$/;
const waitWords =
  /^(Pending|ContainerCreating|PodInitializing|Init:\d+\/\d+|Terminating|Released|NotReady|SchedulingGated|Progressing|Unschedulable|Suspended|Ready,SchedulingDisabled|Creating|Provisioning|WaitForFirstConsumer)$/;

/**
 * Returns the health level for a table cell, from the words that Kubernetes uses for states. In the column `Ready`, an
 * incomplete count such as `0/3` gives `wait`.
 */
export function levelOfWord(column: string, word: string): Level {
  if (badWords.test(word.replace(/^Init:(?=[A-Z])/, ''))) return 'bad';
  if (waitWords.test(word)) return 'wait';
  const [, ready, wanted] = (column === 'Ready' && /^(\d+)\/(\d+)$/.exec(word)) || [];
  return ready !== undefined && Number(ready) < Number(wanted) ? 'wait' : 'good';
}
