import type { RangeRequest } from '../../../wire/proto/etcd-types.ts';
import type { CallContext, Method, StreamHandler, UnaryHandler } from '../../../wire/grpc/server.ts';
import { etcd } from '../state-machine/command.ts';
import { etcdError, toGrpcError, throwGrpcError } from '../state-machine/errors.ts';
import type { MemberContext } from '../driver/member-context.ts';

/** True if the client wants the call to fail when this member has no leader. */
export const needsLeader = (call: { metadata(name: string): string | undefined }): boolean =>
  call.metadata('hasleader') === 'true';

/** as in etcd, a stream that requires a leader ends if there has been no leader for this many election timeouts */
const leaderlessElections = 3;

/**
 * Waits for `work`. Rejects if the client requires a leader and there is none for too long, so that the client can
 * switch to another member.
 */
export function unlessLeaderLost(
  { clock, limits, node }: MemberContext,
  call: CallContext,
  work: Promise<void>,
): Promise<void> {
  if (!needsLeader(call)) return work;
  let stopListening = (): void => {};
  let cancel: (() => void) | undefined;
  const lost = new Promise<never>((_, reject) => {
    stopListening = node.onLeaderChange(({ leader }) => {
      if (leader !== '') {
        cancel?.();
        cancel = undefined;
      } else cancel ??= clock.after(limits.electionMs * leaderlessElections, () => reject(etcdError('no-leader')));
    });
  });
  return Promise.race([work, lost]).finally(() => {
    stopListening();
    cancel?.();
  });
}

/** The methods that a learner serves, as in etcd. It serves a Range request only if that is serializable. */
const learnersAnswer: Readonly<Record<string, (request: unknown) => boolean>> = {
  '/etcdserverpb.Maintenance/Status': () => true,
  '/etcdserverpb.KV/Range': (request) => (request as RangeRequest).serializable,
  '/grpc.health.v1.Health/Check': () => true,
  '/grpc.health.v1.Health/List': () => true,
};

export const isLearner = ({ node, stateMachine }: Pick<MemberContext, 'node' | 'stateMachine'>): boolean =>
  stateMachine.state.members.get(node.id)?.learner === true;

/**
 * Defines a unary method. If `handle` returns a promise, `complete` transforms its result. `complete` runs in the same
 * `then` as the error conversion, which saves one promise per call.
 */
export function unary<Req, Res>(
  context: MemberContext,
  path: string,
  handle: UnaryHandler<Req, Res>,
  complete?: (answer: Res) => Res,
): Method {
  const found = etcd.methods.get(path);
  if (found === undefined) throw new Error(`no method ${path}`);
  return {
    path,
    kind: 'unary',
    request: found.request,
    response: found.response,
    handle: (request: Req, call) => {
      try {
        if (needsLeader(call) && context.node.standing.leader === '') throw etcdError('no-leader');
        if (isLearner(context) && learnersAnswer[path]?.(request) !== true) throw etcdError('not-for-learners');
        const answer = handle(request, call);
        return answer instanceof Promise ? answer.then(complete, throwGrpcError) : answer;
      } catch (error) {
        throw toGrpcError(error);
      }
    },
  };
}

/** Defines a streaming method. If `context` is omitted, learners serve the method too. */
export function streaming<Req, Res>(
  path: string,
  handle: StreamHandler<Req, Res>,
  context?: Pick<MemberContext, 'node' | 'stateMachine'>,
): Method {
  const found = etcd.methods.get(path);
  if (found === undefined || found.kind === 'unary') throw new Error(`no stream ${path}`);
  return {
    path,
    kind: found.kind,
    request: found.request,
    response: found.response,
    handle: async (stream) => {
      try {
        if (context !== undefined && isLearner(context)) throw etcdError('not-for-learners');
        if (needsLeader(stream) && context?.node.standing.leader === '') throw etcdError('no-leader');
        await handle(stream);
      } catch (error) {
        throw toGrpcError(error);
      }
    },
  };
}
