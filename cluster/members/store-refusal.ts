import { alarmBehind } from '../../client/store-alarms.ts';

const status = 'See `kuorum status`';

const explanations: readonly (readonly [RegExp, string])[] = [
  [
    /unhealthy cluster|not enough started members/,
    `too few replicas are healthy for this change. Start the other replicas first. ${status}`,
  ],
  [
    /no leader|not leader|leader changed/,
    `the store has no leader. A majority of the replicas must run and reach each other. ${status}`,
  ],
  [/in sync with leader/, `the new replica has not caught up with the leader. Try again later. ${status}`],
  [/too many learner/, 'too many replicas are still joining. Let them finish with `kuorum up`'],
  [
    /member not found|already exist|can only promote/,
    'the members have changed meanwhile. See `kuorum member list`, and try again',
  ],
  [
    /permission denied|user name is empty|auth/,
    "the store's authentication refuses the API server's certificate. Grant the role root to the certificate's user",
  ],
];

/** Turns an error of etcd's API into a cause and a suggested fix. */
export function explainRefusal(message: string): string {
  const alarm = alarmBehind(message);
  if (alarm !== undefined) return `${alarm.text}. ${alarm.advice}`;
  const known = explanations.find(([pattern]) => pattern.test(message));
  return known?.[1] ?? `the store did not complete the request (${message.replace('etcdserver: ', '')}). ${status}`;
}
