import type { PutRequest, RequestOp } from '../../../wire/proto/etcd-types.ts';
import { keyName } from '../../mvcc/key-name.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import { recordHash } from '../../mvcc/record-hash.ts';
import type { Write } from './write-effects.ts';

/** A write and its revision, which we know because only these two have the same value. */
export interface Anchor {
  /** the write's place in the log */
  readonly place: number;
  readonly revision: number;
}

const markOf = (key: Uint8Array, value: Uint8Array): string =>
  `${recordHash(key, value, 0, 0, 0, 0, 0n)} ${keyName(key)}`;

function* putsIn({ requestPut, requestTxn }: Partial<RequestOp>): Generator<PutRequest> {
  if (requestPut) yield requestPut;
  for (const op of requestTxn ? [...requestTxn.success, ...requestTxn.failure] : []) yield* putsIn(op);
}

/** The place of each mark; undefined if it has several. */
class Places {
  readonly #places = new Map<string, number | undefined>();

  add(mark: string, place: number): void {
    this.#places.set(mark, this.#places.has(mark) ? undefined : place);
  }

  get(mark: string): number | undefined {
    return this.#places.get(mark);
  }

  [Symbol.iterator](): Iterator<[string, number | undefined]> {
    return this.#places.entries();
  }
}

/** In the order of the writes. */
export function findAnchors(mvcc: MvccStore, writes: readonly Write[]): readonly Anchor[] {
  const revisions = new Places();
  for (let revision = Math.max(1, mvcc.compactRevision) + 1; revision <= mvcc.revision; revision++) {
    for (const { type, event } of mvcc.changesAt(revision)) {
      if (type === 0) revisions.add(markOf(event.kv.key, event.kv.value), revision);
    }
  }
  const marks = new Places();
  for (const [place, { operation }] of writes.entries()) {
    for (const { key, value } of putsIn(operation)) marks.add(markOf(key, value), place);
  }
  const anchors: Anchor[] = [];
  for (const [mark, place] of marks) {
    const revision = revisions.get(mark);
    if (place !== undefined && revision !== undefined) anchors.push({ place, revision });
  }
  return anchors;
}
