import { StatusError } from '../../../api/meta/status.ts';
import { deleteObject } from '../../objects/delete-object.ts';
import { deleteOptionsOf, warnOfOrphans } from './delete.ts';
import { sendList } from './list-answer.ts';
import { listQuery } from './list.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { isDryRun } from '../request-options.ts';
import { writeOf, type ResourceRequest } from '../resource-request.ts';

/** The maximum number of concurrent deletions for one request. */
const parallelDeletes = 8;

/** Deletes all objects that a list request with the same query would return. Skips objects that are already gone. */
export async function deleteCollection(request: ResourceRequest): Promise<void> {
  const { ctx, entry, services, storage } = request;
  const form = negotiateOrThrow(ctx, entry);
  const options = deleteOptionsOf(ctx);
  const write = writeOf(request, isDryRun(options));
  const query = listQuery(request);
  warnOfOrphans(request, options);
  const found = await storage.reader.list(query);
  const isLatest = query.resourceVersion === undefined && query.continue === '';
  const left = [...found.items];
  const worker = async (): Promise<void> => {
    for (let item = left.shift(); item !== undefined; item = left.shift()) {
      const { namespace = '', name = '' } = item.object.metadata ?? {};
      const listedRevision = isLatest ? item.modRevision : undefined;
      const remove = () => deleteObject({ ...write, namespace, name, listedRevision }, options);
      try {
        await (ctx.gatePass?.(remove) ?? remove());
      } catch (error) {
        if (!(error instanceof StatusError) || error.code !== 404) throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: parallelDeletes }, worker));
  await sendList(ctx, services.printer, entry, found, form, services.clock.nowMs());
}
