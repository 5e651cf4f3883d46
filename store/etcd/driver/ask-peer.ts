/** Sends one request to a peer port and returns its response. Rejects on a GrpcError or a timeout. */
export type CallPeer = (url: string, path: string, request: object, timeoutMs: number) => Promise<object>;

/** Encodes the messages of Kuorum's own gRPC methods. An empty message counts as `{}`. */
export const jsonCodec = {
  encode: (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value)),
  decode: (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString() || '{}'),
};

/** Calls a peer at each of its URLs in turn, and returns the first response. Rejects with the last error. */
export async function callAnyUrl<Answer>(
  callPeer: CallPeer,
  urls: readonly string[],
  path: string,
  request: object,
  timeoutMs: number,
): Promise<Answer> {
  for (const [i, url] of urls.entries()) {
    try {
      return (await callPeer(url, path, request, timeoutMs)) as Answer;
    } catch (error) {
      if (i === urls.length - 1) throw error;
    }
  }
  throw new Error('the member has no peer URL');
}

export interface LeaseTimeRequest {
  readonly clusterId: string;
  /** 16 hex digits */
  readonly id: string;
}
export interface LeaseTimeAnswer {
  /** null if the lease has expired or does not exist */
  readonly remainingS: number | null;
}

export interface HashRequest {
  readonly clusterId: string;
  readonly revision: number;
  /** the peer answers only after it has compacted to this revision and deleted the old versions */
  readonly compactRevision: number;
  /** how long the peer may wait until it has reached `revision` and `compactRevision`; it waits at most 5 s */
  readonly waitMs: number;
}

/** The hash of a member's data at a revision. Ids are 16 hex digits. */
export interface MemberHash {
  readonly id: string;
  readonly hash: number;
  /** the revision at which the data was hashed */
  readonly revision: number;
  /** two hashes are comparable only if their compaction revisions are equal */
  readonly compactRevision: number;
}

/** A member's requests to its peers. */
export interface AskPeer {
  /**
   * Asks `leader` to promote the learner `id`, and returns true on success. Returns false if that peer is not the
   * leader or does not answer. Throws if the leader refuses the promotion.
   */
  promote(leader: string, id: string): Promise<boolean>;
  /** undefined if the peer is not the leader or does not answer */
  leaseTime(leader: string, id: bigint): Promise<LeaseTimeAnswer | undefined>;
  /** the hash of a peer's data; undefined if the peer does not answer, or if its hash is not comparable */
  hash(id: string, request: HashRequest): Promise<MemberHash | undefined>;
  /** false if the platform provides no `CallPeer`, so that no requests can be sent */
  readonly canAsk: boolean;
}
