import { newStorageReadError } from '../../../api/meta/status.ts';
import { groupResourceOf } from '../../registry/resource-names.ts';
import { UnreadableError } from '../../storage/etcd-client.ts';
import { sendList } from './list-answer.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { listOptions } from '../request-options.ts';
import { listPrefix, type ResourceRequest } from '../resource-request.ts';
import type { ListQuery } from '../../storage/list-reader.ts';

export function listQuery(request: ResourceRequest): ListQuery {
  const { ctx, entry } = request;
  const options = listOptions(ctx, entry);
  const { limit, continue: token, resourceVersion, match, selects } = options;
  return { prefix: listPrefix(request), limit, continue: token, resourceVersion, match, selects };
}

export async function list(request: ResourceRequest): Promise<void> {
  const { ctx, entry, storage, services } = request;
  const form = negotiateOrThrow(ctx, entry);
  const query = listQuery(request);
  const result = await storage.reader.list(query).catch((error: unknown) => {
    if (!(error instanceof UnreadableError)) throw error;
    throw newStorageReadError(groupResourceOf(entry), query.prefix, error.values);
  });
  await sendList(ctx, services.printer, entry, result, form, services.clock.nowMs());
}
