import pLimit from 'p-limit';
import { messageOf } from '../base/message-of.ts';
import { isForbidden } from '../client/api-errors.ts';
import { discoverResources, type DiscoveredResource } from '../client/discovery.ts';
import { apiVersionOf } from '../client/resources.ts';
import { ApiError, type KubeClient } from '../client/types.ts';
import { kindId } from './model/kinds.ts';
import type { AnyObject } from './model/object.ts';
import { ClusterRecord } from './record/cluster-record.ts';
import { isFollowed, selectorOf } from './record/recorded-kinds.ts';
import type { HasAllObjects } from './record/record-view.ts';

const pageItems = 500;
const listsAtOnceMax = 8;
/**
 * Kinds of which only the metadata is listed, because the checks need just names and finalizers. If a container fails,
 * the Secrets that it uses are read in full later, when its log is read.
 */
const metadataOnlyKinds = new Set(['secrets', 'controllerrevisions.apps']);

/** A one-time snapshot of a cluster's objects. */
export interface Reading {
  readonly record: ClusterRecord;
  readonly knows: HasAllObjects;
  /** the kinds that could not be read at all */
  readonly unread: readonly { readonly kind: string; readonly reason: string }[];
}

async function readKind(
  client: KubeClient,
  ref: DiscoveredResource,
  namespace: string,
  record: ClusterRecord,
): Promise<void> {
  const id = kindId(ref.resource, ref.group);
  const resource = client.resource<AnyObject>(ref, { metadataOnly: metadataOnlyKinds.has(id), smallPages: true });
  let token: string | undefined;
  do {
    const { items, metadata } = await resource.list({
      namespace,
      ...selectorOf(id),
      limit: pageItems,
      continue: token,
    });
    if (id === 'events') for (const event of items) record.putEvent(event);
    else
      record.putListed(
        id,
        items.map((item) => ({ ...item, apiVersion: apiVersionOf(ref), kind: ref.kind })),
      );
    token = metadata.continue;
  } while (token);
}

/**
 * Lists the kinds that the dashboard watches.
 * A kind that the user may not list cluster-wide is listed only in `namespace`.
 */
export async function readCluster(client: KubeClient, namespace: string): Promise<Reading> {
  const { resources, failures } = await discoverResources(client);
  const record = new ClusterRecord();
  const listedIn = new Map<string, string>();
  const unread = failures.map(({ groupVersion, message }) => ({ kind: groupVersion, reason: message }));
  await pLimit(listsAtOnceMax).map(resources, async (ref) => {
    const id = kindId(ref.resource, ref.group);
    if (!isFollowed({ id, verbs: ref.verbs })) return;
    const read = (scope: string): Promise<unknown> =>
      readKind(client, ref, scope, record).then(() => listedIn.set(id, scope));
    await read('')
      .catch((error: unknown) =>
        isForbidden(error) && ref.namespaced ? read(namespace) : Promise.reject(error as Error),
      )
      .catch((error: unknown) => {
        // if authentication fails, no other kind can be read either, so give up
        if (error instanceof ApiError && error.code === 401) throw error;
        unread.push({ kind: id, reason: messageOf(error) });
      });
  });
  unread.sort((a, b) => a.kind.localeCompare(b.kind, 'en'));
  return { record, unread, knows: (kind, wanted) => listedIn.get(kind) === '' || listedIn.get(kind) === wanted };
}
