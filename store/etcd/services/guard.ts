import type { CallContext, Method, ServerStream } from '../../../wire/grpc/server.ts';
import { throwGrpcError } from '../state-machine/errors.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { type AccessRule, accessRule } from '../auth/access-rules.ts';

/**
 * Wraps gRPC methods so that they first authorize the caller according to access-rules.ts. Methods that anyone may
 * call, or whose handlers check access themselves, stay unwrapped. Throws if a method has no rule.
 */
export const guarded = (
  context: MemberContext,
  services: readonly ((context: MemberContext) => readonly Method[])[],
): Method[] => services.flatMap((methods) => methods(context)).map((method) => guardedOne(context, method));

function guardedOne(context: MemberContext, method: Method): Method {
  const rule = accessRule(method.path);
  if (rule === undefined) return method;
  const allowed = (wanted: AccessRule, call: CallContext): Promise<void> =>
    context.auth.require(wanted, call).catch(throwGrpcError);
  if (method.kind !== 'unary') {
    const { handle } = method;
    return {
      ...method,
      handle: async (stream: ServerStream<unknown, unknown>) => {
        if (context.auth.enabled) await allowed(rule(undefined), stream);
        return handle(stream);
      },
    };
  }
  const { handle } = method;
  return {
    ...method,
    handle: (request: unknown, call: CallContext): unknown =>
      context.auth.enabled
        ? allowed(rule(request), call).then(() => handle(request, call) as unknown)
        : handle(request, call),
  };
}
