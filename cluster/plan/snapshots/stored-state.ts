import { prefixEnd, type EtcdClient } from '../../../apiserver/storage/etcd-client.ts';

/** All objects of Kubernetes are below this prefix. */
const prefix = '/registry/';
const pageKeys = 5_000;

export interface StoredValue {
  readonly value: Uint8Array;
  /** the id of the key's lease; '0' if it has none */
  readonly lease: string;
}

/** The stored objects by key, at one revision. */
export type StoredState = ReadonlyMap<string, StoredValue>;

export async function readState(client: EtcdClient): Promise<StoredState> {
  const state = new Map<string, StoredValue>();
  const rangeEnd = prefixEnd(prefix);
  let key = prefix;
  let revision = 0;
  for (;;) {
    const page = await client.range({ key, rangeEnd, revision, limit: pageKeys });
    for (const { key: each, value, lease } of page.kvs) state.set(each, { value, lease });
    if (!page.more) return state;
    if (revision === 0) revision = page.revision;
    key = `${page.kvs.at(-1)?.key ?? ''}\0`;
  }
}
