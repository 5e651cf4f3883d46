import { StatusError } from '../../../api/meta/status.ts';
import { createObject } from '../../objects/create-object.ts';
import { isLarge, preparedLarge } from '../../objects/large-steps.ts';
import type { ObjectWrite } from '../../objects/object-write.ts';
import { keyOf } from '../../registry/resource-names.ts';
import { sendObject } from '../answer.ts';
import { buildLargeObject } from '../large-bodies.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { resourceOf } from '../request-body.ts';
import { writeOptions } from '../request-options.ts';
import { writeOf, type ResourceRequest } from '../resource-request.ts';

export async function create(request: ResourceRequest): Promise<void> {
  const { ctx, entry, services } = request;
  const form = negotiateOrThrow(ctx, entry);
  const options = writeOptions(ctx, 'CreateOptions');
  const write = writeOf(request, options.dryRun);
  const large = isLarge(write);
  const object = large ? await buildLargeObject(request) : resourceOf(ctx, entry, options);
  const stored = await createObject(write, object, large ? preparedLarge : {}).catch(async (error: unknown) => {
    throw await explained(write, error);
  });
  await sendObject(ctx, services.printer, entry, 201, stored, form, services.clock.nowMs());
}

/** If the existing object is being deleted, says so in the AlreadyExists error, so that the client can retry soon. */
async function explained({ entry, storage, namespace }: ObjectWrite, error: unknown): Promise<unknown> {
  if (!(error instanceof StatusError) || error.reason !== 'AlreadyExists') return error;
  const key = keyOf(entry, storage.prefix, namespace, error.details?.name ?? '');
  const taken = await storage.store.read(key).catch(() => undefined);
  if (taken?.object.metadata?.deletionTimestamp === undefined) return error;
  return new StatusError(error.code, error.reason, `object is being deleted: ${error.message}`, error.details);
}
