/** True if a problem that a replica reports is the store's alarm for an exceeded quota. */
const isFullStore = (problem: string): boolean => problem.includes('alarm:NOSPACE');

const fullStore: StoreAlarm = {
  name: 'NOSPACE',
  text: 'the store has reached its quota, so all writes fail',
  advice:
    'Delete large ConfigMaps, Secrets or custom resources; writes resume within a minute. ' +
    'An external etcd then also needs `etcdctl defrag` and `etcdctl alarm disarm`. See docs/guides/store-maintenance.md',
};

/** True for the alarm that the members' data differs. Its text may name a replica, as in `(replica-3)`. */
const isCorruptStore = (problem: string): boolean => problem.includes('alarm:CORRUPT');

const corruptStoreText = 'the replicas have different data, so all writes fail';

function corruptStoreAdvice(problem: string): string {
  const replica = /\((replica-\d+)\)/.exec(problem)?.[1];
  return replica === undefined
    ? 'See "Find differing replicas" in docs/guides/store-maintenance.md'
    : `Replace the one that differs with \`kuorum replace ${replica}\``;
}

export const isAlarm = (problem: string): boolean => isFullStore(problem) || isCorruptStore(problem);

export interface StoreAlarm {
  readonly name: 'NOSPACE' | 'CORRUPT';
  readonly text: string;
  readonly advice: string;
}

/** Returns the alarms among the replicas' problems, without duplicates and with NOSPACE first. */
export function alarmsIn(problems: readonly string[]): StoreAlarm[] {
  const alarms: StoreAlarm[] = [];
  if (problems.some(isFullStore)) alarms.push(fullStore);
  for (const problem of new Set(problems.filter(isCorruptStore)))
    alarms.push({ name: 'CORRUPT', text: corruptStoreText, advice: corruptStoreAdvice(problem) });
  return alarms;
}

/** Returns the alarm that made the store refuse a write with this error message, if any. */
export function alarmBehind(message: string): StoreAlarm | undefined {
  if (message.includes('database space exceeded')) return fullStore;
  if (!message.includes('corrupt cluster')) return undefined;
  return { name: 'CORRUPT', text: corruptStoreText, advice: '`kuorum status` names the replica to replace' };
}
