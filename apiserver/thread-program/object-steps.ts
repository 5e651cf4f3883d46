/** The side-effect-free steps of an API write. They take and return JSON, so that a worker thread can run them. */
import { encodeListItem } from '../../api/codec/protobuf.ts';
import { parseObject } from '../../api/codec/body.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { StatusError } from '../../api/meta/status.ts';
import { applierOf } from '../endpoints/verbs/apply.ts';
import { encodeAny } from '../endpoints/encode-any.ts';
import { managerOf } from '../endpoints/field-manager.ts';
import type { BodyStep, EncodingInput, EncodingOutput } from '../endpoints/large-bodies.ts';
import { isApply } from '../endpoints/media-types.ts';
import { patcherOf } from '../endpoints/verbs/patch.ts';
import { resourceOf } from '../endpoints/request-body.ts';
import { writeOptions } from '../endpoints/request-options.ts';
import { isUnchanged, manageFields } from '../objects/field-management.ts';
import { fieldScopeOf } from '../objects/field-scope.ts';
import type { ObjectStep } from '../objects/large-steps.ts';
import { bumpGeneration, fillDefaults, normalized } from '../objects/object-preparation.ts';
import { sharesParts } from '../objects/shared-parts.ts';
import { validateChange, validateNew } from '../objects/validate.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { gvkOf } from '../registry/resource-names.ts';
import type { BodyContext } from '../request/body-context.ts';
import type { StepOutput } from '../thread/object-thread.ts';

type Warn = (text: string) => void;

export function encoded({ form, json, list }: EncodingInput): EncodingOutput {
  const object = parseObject(json) as KubeObject;
  const written = list === undefined ? encodeAny(object, form) : encodeListItem(object, list);
  // give the body its own ArrayBuffer, so that it can be transferred to the main thread without another copy
  return { body: typeof written === 'string' ? new TextEncoder().encode(written) : new Uint8Array(written) };
}

const parsed = (json: string | undefined): KubeObject | undefined =>
  json === undefined ? undefined : (JSON.parse(json) as KubeObject);

const bodyContext = ({ info, method, headers, query, body }: BodyStep, warn: Warn): BodyContext => ({
  info,
  method,
  headers,
  body,
  query: new URLSearchParams(query),
  reply: { warn },
});

function madeOf(entry: ResourceEntry, input: BodyStep, warn: Warn): KubeObject {
  const ctx = bodyContext(input, warn);
  const { nowMs } = input;
  const { subresource } = ctx.info;
  const live = parsed(input.live);
  if (isApply(ctx)) {
    const clock = { nowMs: () => nowMs };
    return applierOf(ctx, writeOptions(ctx, 'PatchOptions'), clock)(live, fieldScopeOf(entry, subresource));
  }
  let object: KubeObject;
  if (ctx.method === 'PATCH') {
    const { fieldValidation } = writeOptions(ctx, 'PatchOptions');
    object = patcherOf(ctx, gvkOf(entry), fieldValidation, entry.custom?.kind)(live as KubeObject);
  } else object = resourceOf(ctx, entry, writeOptions(ctx, 'CreateOptions'));
  fillDefaults(entry, object);
  manageFields({ entry, subresource, fieldManager: managerOf(ctx) }, live, object, nowMs);
  return object;
}

function readOf(entry: ResourceEntry, input: BodyStep, warn: Warn): KubeObject {
  const ctx = bodyContext(input, warn);
  return resourceOf(ctx, entry, writeOptions(ctx, 'UpdateOptions'));
}

function completedOf(entry: ResourceEntry, { subresource, fieldManager, ...input }: ObjectStep): KubeObject {
  const object = parsed(input.object) as KubeObject;
  fillDefaults(entry, object);
  manageFields({ entry, subresource, fieldManager }, parsed(input.live), object, input.nowMs);
  return object;
}

async function checked(
  entry: ResourceEntry,
  { subresource, features, ...input }: ObjectStep,
  warn: Warn,
): Promise<{ object: KubeObject; isUnchanged: boolean }> {
  const live = parsed(input.live);
  const complete = normalized(entry, parsed(input.object) as KubeObject, live);
  if (live === undefined) validateNew(entry, complete, features, await entry.checkNew?.(complete));
  else {
    bumpGeneration(entry, complete, live, subresource, features);
    validateChange(
      entry,
      complete,
      live,
      subresource,
      features,
      await entry.checkChange?.(complete, parsed(input.stored) ?? live, subresource, input.nowMs),
    );
  }
  if (subresource === '') for (const warning of entry.warnings?.(complete, live) ?? []) warn(warning);
  return { object: complete, isUnchanged: live !== undefined && isUnchanged(complete, live) };
}

/**
 * Runs a step. If the object is refused, the output has the refusal and the warnings collected so far.
 * Any other exception is a bug, and is rethrown.
 */
export async function runStep(entry: ResourceEntry, input: BodyStep | ObjectStep): Promise<StepOutput> {
  const warnings: string[] = [];
  const warn: Warn = (text) => warnings.push(text);
  try {
    if (input.step === 'check') {
      const { object, ...rest } = await checked(entry, input, warn);
      return { warnings, object: JSON.stringify(object), ...rest };
    }
    let object: KubeObject;
    if (!('body' in input)) object = completedOf(entry, input);
    else if (input.step === 'read') object = readOf(entry, input, warn);
    else object = madeOf(entry, input, warn);
    return { warnings, object: JSON.stringify(object), sharesParts: sharesParts(entry, object) };
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    return { warnings, refusal: error.status };
  }
}
