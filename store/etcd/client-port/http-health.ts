import { messageOf } from '../../../base/message-of.ts';
import { pollUntil } from '../../../base/time/poll-until.ts';
import type { HttpAnswer, HttpRequest } from '../../../wire/grpc/server.ts';
import { alarmNames, alarmsOf, alarmKind, isRaised } from '../state-machine/alarms.ts';
import { notFound, plain, nosniff } from './http-answers.ts';
import { isLearner } from '../services/service.ts';
import type { MemberContext } from '../driver/member-context.ts';

/** A health check. Returns undefined if it passes, and otherwise etcd's error message. */
type Check = (context: MemberContext) => string | undefined | Promise<string | undefined>;

const logPollMs = 10;
const logTimeoutMs = 5000;

/**
 * Waits for pending log writes.
 * Unlike in etcd, reads do not wait for the Raft log here, so a read alone would not detect a stuck disk.
 */
async function logWritten({ node, clock }: MemberContext): Promise<void> {
  const wanted = node.status().lastIndex;
  const isWritten = (): boolean => {
    const { durable, lastIndex } = node.status();
    return durable >= Math.min(wanted, lastIndex);
  };
  if (await pollUntil(isWritten, logTimeoutMs, logPollMs, { clock })) return;
  throw new Error('the disk with the Raft log does not respond');
}

const checks: Readonly<Record<string, Check>> = {
  data_corruption: ({ stateMachine }) =>
    isRaised(stateMachine.state, alarmKind.corrupt) ? 'alarm activated: CORRUPT' : undefined,
  serializable_read: () => undefined,
  linearizable_read: (context) =>
    Promise.all([context.barrier.wait(), logWritten(context)]).then(() => undefined, messageOf),
  non_learner: (context) => (isLearner(context) ? 'not supported for learner' : undefined),
};
const checksOf = { livez: ['serializable_read'], readyz: Object.keys(checks) } as const;

/** `/health`, the endpoint of etcd's older clients and of load balancers */
export async function health(context: MemberContext, query: URLSearchParams): Promise<HttpAnswer> {
  const excluded = new Set(query.getAll('exclude'));
  const [alarm] = alarmsOf(context.stateMachine.state)
    .map(({ alarm: kind }) => alarmNames[kind] ?? 'UNKNOWN')
    .filter((name) => !excluded.has(name));
  let reason = alarm === undefined ? '' : `ALARM ${alarm}`;
  if (reason === '' && query.get('serializable') !== 'true') {
    if (context.node.status().leader === '') reason = 'RAFT NO LEADER';
    else {
      const trouble = await checks['linearizable_read']!(context);
      if (trouble !== undefined) reason = `RANGE ERROR:${trouble}`;
    }
  }
  const good = reason === '';
  context.counts.healthChecks[good ? 'good' : 'bad']++;
  const body = JSON.stringify({ health: String(good), reason });
  return good ? plain(200, body) : plain(503, `${body}\n`, nosniff);
}

/**
 * Serves `/livez` and `/readyz`: runs all their checks, or the one named by a sub-path. `?verbose` lists each check's
 * result, and `?exclude=NAME` skips a check.
 */
export async function probe(
  context: MemberContext,
  kind: keyof typeof checksOf,
  path: readonly string[],
  query: URLSearchParams,
): Promise<HttpAnswer> {
  const names: readonly string[] = checksOf[kind];
  const [only] = path;
  if (path.length > 1 || (only !== undefined && !names.includes(only))) return notFound();
  const excluded = new Set(query.getAll('exclude'));
  const asked = only === undefined ? names.filter((name) => !excluded.has(name)) : [only];
  const results = await Promise.all(asked.map(async (name) => ({ name, trouble: await checks[name]!(context) })));
  for (const { name, trouble } of results) context.counts.probe(kind, name, trouble === undefined);
  const lines = results.map(({ name, trouble }) =>
    trouble === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${trouble}\n`,
  );
  if (results.some(({ trouble }) => trouble !== undefined)) return plain(503, `${lines.join('')}\n`, nosniff);
  return plain(200, `${query.has('verbose') ? lines.join('') : ''}ok\n`, nosniff);
}

/** Returns a 405 response unless the method is GET. */
export const wrongMethod = ({ method }: HttpRequest): HttpAnswer | undefined =>
  method === 'GET' ? undefined : plain(405, 'Method Not Allowed\n', { allow: 'GET', ...nosniff });
