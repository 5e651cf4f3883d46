/** Uses a worker thread to decode large request bodies and to encode large objects. */
import type { IncomingHttpHeaders } from 'node:http';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { GroupVersionKind } from '../../api/schema/schema.ts';
import { objectOfStep, stepResource, type StepResource } from '../objects/large-steps.ts';
import type { RequestInfo } from '../request/request-info.ts';
import { runOnThread, runStepOnThread } from '../thread/object-thread.ts';
import type { Form } from './negotiation.ts';
import type { ResourceRequest } from './resource-request.ts';

/**
 * A task for the worker thread. With `step: 'read'`, it only decodes the body. With `step: 'make'`, it builds the
 * object that the create, patch or apply produces, with defaults and managedFields.
 */
export interface BodyStep extends StepResource {
  readonly step: 'read' | 'make';
  readonly info: RequestInfo;
  readonly method: string;
  readonly headers: IncomingHttpHeaders;
  readonly query: string;
  readonly body: Uint8Array;
  readonly nowMs: number;
  /** the existing object as JSON; undefined for a new object */
  readonly live: string | undefined;
}

/** A task for the worker thread: encode the object `json` in the client's format, `form`. */
export interface EncodingInput {
  readonly form: Form;
  readonly json: string;
  /** the list's kind, if the object is encoded as an item of a protobuf list */
  readonly list?: GroupVersionKind;
}

export interface EncodingOutput {
  readonly body: Uint8Array<ArrayBuffer>;
}

async function run(
  step: BodyStep['step'],
  { ctx, entry, services }: ResourceRequest,
  live: KubeObject | undefined,
): Promise<KubeObject> {
  const { info, method, headers, query, body } = ctx;
  const input: BodyStep = {
    ...stepResource(entry),
    step,
    info: { ...info },
    method,
    headers: { 'content-type': headers['content-type'], 'user-agent': headers['user-agent'] },
    query: query.toString(),
    body,
    nowMs: services.clock.nowMs(),
    live: live && JSON.stringify(live),
  };
  const output = await runStepOnThread(input, entry.custom?.definition);
  for (const warning of output.warnings) ctx.reply.warn(warning);
  return objectOfStep(entry, output);
}

/** Returns the object in a large body. */
export const readLarge = (request: ResourceRequest): Promise<KubeObject> => run('read', request, undefined);

/**
 * Returns the object that results from a large body or from a patch of a large object, with defaults and managedFields.
 */
export const buildLargeObject = (request: ResourceRequest, live?: KubeObject): Promise<KubeObject> =>
  run('make', request, live);

/** Encodes an object as protobuf or YAML. If `list` is given, encodes the object as an item of such a list. */
export async function encodeLarge(json: string, form: Form, list?: GroupVersionKind): Promise<Uint8Array> {
  const input: EncodingInput = { json, form, ...(list && { list }) };
  return (await runOnThread<EncodingOutput>(input)).body;
}
