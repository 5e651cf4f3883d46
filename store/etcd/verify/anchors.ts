import type { PutRequest, RequestOp } from '../../../wire/proto/etcd-types.ts';
import { keyName } from '../../mvcc/key-name.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import { crc32c } from '../../../base/crypto/crc32c.ts';
import type { Write } from './write-effects.ts';

/**
 * A write whose revision is known, because its key-value pair occurs exactly once in the Raft log and exactly once in
 * the store's history.
 */
export interface Anchor {
  /** the write's position among the log's writes */
  readonly place: number;
  readonly revision: number;
}

const fingerprintOf = (key: Uint8Array, value: Uint8Array): string => `${crc32c(value)} ${keyName(key)}`;

function* putsIn({ requestPut, requestTxn }: Partial<RequestOp>): Generator<PutRequest> {
  if (requestPut) yield requestPut;
  for (const op of requestTxn ? [...requestTxn.success, ...requestTxn.failure] : []) yield* putsIn(op);
}

/** Maps a key-value pair's fingerprint to its log position or revision, or to undefined if the pair is not unique. */
class UniquePositions {
  readonly #positions = new Map<string, number | undefined>();

  add(fingerprint: string, place: number): void {
    this.#positions.set(fingerprint, this.#positions.has(fingerprint) ? undefined : place);
  }

  get(fingerprint: string): number | undefined {
    return this.#positions.get(fingerprint);
  }

  [Symbol.iterator](): Iterator<[string, number | undefined]> {
    return this.#positions.entries();
  }
}

/** Returns all anchors, in the order of their writes. */
export function findAnchors(mvcc: MvccStore, writes: readonly Write[]): readonly Anchor[] {
  const revisions = new UniquePositions();
  for (let revision = Math.max(1, mvcc.compactRevision) + 1; revision <= mvcc.revision; revision++) {
    for (const { type, event } of mvcc.changesAt(revision)) {
      if (type === 0) revisions.add(fingerprintOf(event.kv.key, event.kv.value), revision);
    }
  }
  const writePositions = new UniquePositions();
  for (const [place, { operation }] of writes.entries()) {
    for (const { key, value } of putsIn(operation)) writePositions.add(fingerprintOf(key, value), place);
  }
  const anchors: Anchor[] = [];
  for (const [fingerprint, place] of writePositions) {
    const revision = revisions.get(fingerprint);
    if (place !== undefined && revision !== undefined) anchors.push({ place, revision });
  }
  return anchors;
}
