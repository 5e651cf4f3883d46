import { isForbidden, isPathNotFound } from '../../client/api-errors.ts';
import { ListWatch, type Follower, type ListWatchOptions } from '../../client/list-watch.ts';
import { ApiError, type KubeObject, type ResourceClient } from '../../client/types.ts';

/** The page size of lists. It is small, so that the first rows appear early. */
const pageItems = 200;
/** The retry delay while the server is unreachable. It is fixed, so the page updates soon after an outage. */
const unreachableMs = 1000;

/** Lists and watches until `signal` aborts. Rejects if the first list fails, or a later request gets 403 or 404. */
export function followList<T extends KubeObject>(
  resource: ResourceClient<T>,
  filter: ListWatchOptions,
  follower: Omit<Follower<T>, 'failed'>,
  signal: AbortSignal,
): Promise<void> {
  let isListed = false;
  const refusing: Follower<T> = {
    begin: () => follower.begin?.(),
    page: (list) => follower.page(list),
    complete: (version) => {
      isListed = true;
      return follower.complete?.(version);
    },
    event: (type, object) => follower.event(type, object),
    failed: (error) => {
      if (!isListed || isForbidden(error) || isPathNotFound(error)) throw error;
      return error instanceof ApiError && error.code === 0 ? unreachableMs : undefined;
    },
  };
  return new ListWatch(resource, { ...filter, limit: pageItems }, refusing).run(signal);
}
