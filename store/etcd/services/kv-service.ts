import type { CallContext, Method } from '../../../wire/grpc/server.ts';
import type {
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RangeStreamResponse,
  RequestOp,
  TxnRequest,
} from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import type { DeleteRangeResult } from '../../mvcc/types.ts';
import { isReadOnly } from '../../mvcc/write-txn.ts';
import type { Caller } from '../auth/authorizer.ts';
import { etcd } from '../state-machine/command.ts';
import { orEncoded } from './encoded-message.ts';
import { inTurns, withList } from './in-turns.ts';
import { propose } from './propose.ts';
import { answerRange, rangeAnswerCodec } from './answer-range.ts';
import { rangeStream } from './range-stream.ts';
import { ensureSpace, putBytes } from './quota.ts';
import { checkDelete, checkPut, checkRange, checkTxn } from './request-check.ts';
import { streaming, unary } from './service.ts';
import { type MemberContext, headerOf, withHeader } from '../driver/member-context.ts';
import { waitForCleanup } from '../driver/wait-for-cleanup.ts';

const deleteCodec = etcd.codec<object>('etcdserverpb.DeleteRangeResponse');

const serializable = (ops: readonly RequestOp[]): boolean => ops.every((op) => op.requestRange?.serializable);

function range(context: MemberContext, request: RangeRequest, call: Caller): object | Promise<object> {
  checkRange(request);
  context.stateMachine.operations.range++;
  const act = (): object | Promise<object> => answerRange(context, request);
  const read = (): object | Promise<object> =>
    context.auth.enabled ? context.auth.read(call, (access) => access.range(request), act) : act();
  return request.serializable ? read() : context.barrier.at(read);
}

function put(context: MemberContext, request: PutRequest, call: Caller): Promise<object> {
  checkPut(request);
  return ensureSpace(context, request.key.length + request.value.length) ?? propose(context, call, { put: request });
}

async function deleteRange(context: MemberContext, request: DeleteRangeRequest, call: Caller): Promise<object> {
  checkDelete(request);
  const { header, deleted, prevKvs } = (await propose(context, call, { deleteRange: request })) as DeleteRangeResult;
  const rest = { header: headerOf(context, header.revision), deleted };
  return inTurns(
    context,
    withList(deleteCodec, rest, prevKvs, (slice) => ({ prevKvs: slice })),
  );
}

function txn(context: MemberContext, t: TxnRequest, call: Caller): Promise<object> {
  checkTxn(t, context.limits.maxTxnOps);
  if (isReadOnly(t)) return readTxn(context, t, call);
  return ensureSpace(context, putBytes(t)) ?? propose(context, call, { txn: t });
}

async function readTxn(context: MemberContext, t: TxnRequest, call: Caller): Promise<object> {
  if (!serializable(t.success) || !serializable(t.failure)) await context.barrier.wait();
  const act = (): object => {
    const result = context.stateMachine.state.mvcc.readTxn(t);
    context.stateMachine.operations.ranTxn(result);
    return result;
  };
  return context.auth.enabled ? context.auth.read(call, (access) => access.txn(t), act) : act();
}

async function compact(context: MemberContext, request: CompactionRequest, call: CallContext): Promise<object> {
  const result = await propose(context, call, { compact: request });
  if (request.physical) await waitForCleanup(context, call);
  return result;
}

const writing = (
  context: MemberContext,
  name: string,
  handle: (context: MemberContext, request: never, call: CallContext) => Promise<object>,
): Method =>
  unary<never, object>(
    context,
    `/etcdserverpb.KV/${name}`,
    (request, call) => handle(context, request, call),
    (result) => withHeader(context, result),
  );

export const kvMethods = (context: MemberContext): Method[] => [
  {
    ...unary(context, '/etcdserverpb.KV/Range', (request: RangeRequest, call) => range(context, request, call)),
    response: rangeAnswerCodec,
  } as Method,
  streaming<RangeRequest, Loose<RangeStreamResponse>>(
    '/etcdserverpb.KV/RangeStream',
    async (stream) => {
      context.stateMachine.operations.range++;
      for await (const request of stream.requests) return rangeStream(context, stream, request);
    },
    context,
  ),
  writing(context, 'Put', put),
  {
    ...unary(context, '/etcdserverpb.KV/DeleteRange', (request: DeleteRangeRequest, call) =>
      deleteRange(context, request, call),
    ),
    response: orEncoded(deleteCodec),
  } as Method,
  writing(context, 'Txn', txn),
  writing(context, 'Compact', compact),
];
