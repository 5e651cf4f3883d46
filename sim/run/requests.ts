import type { Random } from '../../base/random.ts';
import type {
  Compare,
  Key,
  LeaseName,
  RangeRequest,
  Request,
  TxnRequest,
  TxnStep,
  WatchFilter,
  WatchRequest,
} from '../../check/history.ts';
import type { Sorting } from '../../check/wire.ts';

/** The state that a client has observed, from which it builds its requests. */
export interface ClientState {
  /** the greatest revision seen in a response */
  revision: number;
  compactRevision: number;
  /** the revision of this client's last successful delete; 0 if there is none */
  lastDelete: number;
  /** this client's leases, as far as it knows */
  readonly leases: LeaseName[];
  /** the last values read, for compare-and-swap */
  readonly seen: Map<Key, { readonly modRevision: number; readonly version: number; readonly value: string }>;
}

export interface Drawn {
  readonly request: Request;
  readonly sorting?: Sorting;
  /** for a compaction: the member responds only after it has removed the old revisions from its backend */
  readonly physical?: boolean;
}

const prefixes = ['a', 'b'] as const;
const digits = 4;
export const allKeys: readonly Key[] = prefixes.flatMap((p) => Array.from({ length: digits }, (_, i) => `${p}${i}`));

/** The relative frequency of each kind of request. */
export type Weights = Readonly<Record<Request['kind'], number>>;
export const defaultWeights: Weights = {
  put: 30,
  range: 30,
  delete: 6,
  txn: 20,
  'lease-grant': 4,
  'lease-keep-alive': 10,
  'lease-revoke': 2,
  compact: 2,
};

const compareResults = ['=', '!=', '<', '>'] as const;
const compareTargets = ['value', 'version', 'create', 'mod', 'lease'] as const;
const leaseTtlMaxS = 6;
const leasesPerClientMax = 3;
/** The fraction of values that are long. These make the store split snapshots, batches and responses into parts. */
const longValueChance = 0.04;
/** A long value's length is the square of a random number below this, so most are far below the maximum. */
const longValueRoot = 200;

export class RequestSource {
  readonly #random: Random;
  readonly #name: string;
  readonly #weights: Weights;
  readonly #kinds: readonly Request['kind'][];
  readonly #total: number;
  #values = 0;

  constructor(random: Random, name: string, weights: Weights) {
    this.#random = random;
    this.#name = name;
    this.#weights = weights;
    this.#kinds = Object.keys(weights) as Request['kind'][];
    this.#total = this.#kinds.reduce((sum, kind) => sum + weights[kind], 0);
  }

  next(known: ClientState): Drawn {
    const kind = this.#kind(known);
    switch (kind) {
      case 'put':
        return { request: this.#put(this.key(), known) };
      case 'range':
        return this.#range(known);
      case 'delete':
        return { request: this.#delete(this.key(), 0.2) };
      case 'txn':
        return { request: this.#txn(known) };
      case 'lease-grant':
        return { request: { kind, lease: this.#newLease(), ttlSeconds: 1 + this.#random.below(leaseTtlMaxS) } };
      case 'lease-keep-alive':
      case 'lease-revoke':
        return { request: { kind, lease: this.#pick(known.leases) } };
    }
    return { request: { kind, revision: this.#compactTo(known) }, physical: this.#chance(0.5) };
  }

  watch(startRevision: number): WatchRequest {
    const rangeChoice = this.#random.below(4);
    const range =
      rangeChoice === 0
        ? { key: this.key() }
        : rangeChoice === 1
          ? { key: '\0', rangeEnd: '\0' }
          : {
              key: prefixes[rangeChoice - 2]!,
              rangeEnd: String.fromCharCode(prefixes[rangeChoice - 2]!.charCodeAt(0) + 1),
            };
    const filters: WatchFilter[] = [];
    const filtered = this.#random.next();
    if (filtered < 0.2) filters.push(filtered < 0.1 ? 'noput' : 'nodelete');
    return {
      ...range,
      ...(startRevision > 0 && { startRevision }),
      ...(filters.length > 0 && { filters }),
      prevKv: this.#chance(0.4),
      progressNotify: this.#chance(0.4),
      fragment: this.#chance(0.4),
    };
  }

  /** Returns a write that always succeeds in a healthy cluster. */
  probe(): Request {
    return { kind: 'put', key: this.key(), value: this.value() };
  }

  #kind(known: ClientState): Request['kind'] {
    let at = this.#random.next() * this.#total;
    const drawn = this.#kinds.find((kind) => (at -= this.#weights[kind]) < 0) ?? 'put';
    if (drawn === 'lease-grant' && known.leases.length >= leasesPerClientMax) return 'lease-keep-alive';
    const needsLease = drawn === 'lease-keep-alive' || drawn === 'lease-revoke';
    if (needsLease && known.leases.length === 0) return 'lease-grant';
    return drawn;
  }

  #put(key: Key, known: ClientState): TxnStep {
    const withLease = known.leases.length > 0 && this.#chance(0.3);
    const ignoreValue = this.#chance(0.04);
    const ignoreLease = !withLease && this.#chance(0.04);
    return {
      kind: 'put',
      key,
      value: ignoreValue ? '' : this.value(),
      ...(withLease && { lease: this.#pick(known.leases) }),
      ...(this.#chance(0.3) && { prevKv: true }),
      ...(ignoreValue && { ignoreValue }),
      ...(ignoreLease && { ignoreLease }),
    };
  }

  #delete(key: Key, rangeChance: number): TxnStep {
    const range = this.#chance(rangeChance) ? this.#span() : { key };
    return { kind: 'delete', ...range, ...(this.#chance(0.5) && { prevKv: true }) };
  }

  #range(known: ClientState): Drawn {
    const request: RangeRequest = { ...this.#rangeStep(known), ...(this.#chance(0.25) && { serializable: true }) };
    const sortable = request.rangeEnd !== undefined && request.limit === undefined && this.#chance(0.3);
    if (!sortable) return { request };
    return { request, sorting: { sortOrder: 1 + this.#random.below(2), sortTarget: this.#random.below(5) } };
  }

  #rangeStep(known: ClientState): RangeRequest {
    const span = this.#chance(0.5) ? { key: this.key() } : this.#span();
    return {
      kind: 'range',
      ...span,
      ...('rangeEnd' in span && this.#chance(0.3) && { limit: 1 + this.#random.below(4) }),
      ...(this.#chance(0.15) && { revision: this.#pastRevision(known) }),
      ...(this.#chance(0.08) && { keysOnly: true }),
      ...(this.#chance(0.08) && { countOnly: true }),
    };
  }

  #txn(known: ClientState): TxnRequest {
    const shape = this.#random.below(4);
    const key = this.key();
    const seen = known.seen.get(key);
    if (shape === 0) {
      // compare-and-swap, like a lock or the Kubernetes API server
      return {
        kind: 'txn',
        compare: [{ key, target: 'mod', result: '=', operand: seen?.modRevision ?? 0 }],
        success: [this.#put(key, known)],
        failure: [{ kind: 'range', key }],
      };
    }
    if (shape === 1) {
      const reads = [this.#rangeStep(known), this.#rangeStep(known)];
      return { kind: 'txn', compare: [], success: reads, failure: [] };
    }
    const success = this.#writes(this.#shuffled(), known, shape === 3);
    const failure = this.#writes(this.#shuffled(), known, false);
    const compare = Array.from({ length: this.#random.below(3) }, () => this.#compare(known));
    return { kind: 'txn', compare, success, failure };
  }

  /** Returns steps that write distinct keys, because etcd refuses a transaction that writes a key twice. */
  #writes(keys: Key[], known: ClientState, nested: boolean): TxnStep[] {
    const steps: TxnStep[] = [];
    const count = 1 + this.#random.below(3);
    for (let i = 0; i < count; i++) {
      const key = keys.pop()!;
      const what = this.#random.below(5);
      if (what === 0) steps.push(this.#delete(key, 0));
      else if (what === 1) steps.push(this.#rangeStep(known));
      else steps.push(this.#put(key, known));
    }
    if (nested) {
      const success = this.#writes([keys.pop()!, keys.pop()!, keys.pop()!], known, false);
      steps.push({ kind: 'txn', compare: [this.#compare(known)], success, failure: [] });
    }
    return steps;
  }

  #compare(known: ClientState): Compare {
    const target = this.#pick(compareTargets);
    const key = this.key();
    const seen = known.seen.get(key);
    const operands = {
      value: seen?.value ?? '',
      version: seen?.version ?? this.#random.below(3),
      create: seen?.modRevision ?? 0,
      mod: seen?.modRevision ?? 0,
      lease: known.leases[0] ?? '0',
    };
    const span = this.#chance(0.1) ? this.#span() : { key };
    return { target, result: this.#pick(compareResults), operand: operands[target], ...span };
  }

  #span(): { key: Key; rangeEnd: Key } {
    const prefix = this.#pick(prefixes);
    if (this.#chance(0.15)) return { key: prefix, rangeEnd: '\0' };
    return { key: prefix, rangeEnd: String.fromCharCode(prefix.charCodeAt(0) + 1) };
  }

  #pastRevision({ revision, compactRevision }: ClientState): number {
    if (this.#chance(0.05)) return revision + 1 + this.#random.below(50);
    const oldest = this.#chance(0.25) ? 1 : Math.max(1, compactRevision);
    return oldest + this.#random.below(Math.max(1, revision - oldest + 1));
  }

  /** Picks a revision to compact to. Often picks that of a delete, since compacting at a tombstone is an edge case. */
  #compactTo(known: ClientState): number {
    const { lastDelete, compactRevision } = known;
    return lastDelete > compactRevision && this.#chance(0.4) ? lastDelete : this.#pastRevision(known);
  }

  #newLease(): LeaseName {
    return this.#chance(0.4) ? '0' : String(1 + this.#random.below(2 ** 31));
  }

  key(): Key {
    // some keys are drawn more often
    return allKeys[this.#chance(0.5) ? this.#random.below(3) : this.#random.below(allKeys.length)]!;
  }

  /** Returns a unique value, so that a checker can identify the write behind each read. */
  value(): string {
    const value = `${this.#name}.${++this.#values}`;
    return this.#chance(longValueChance) ? value.padEnd(this.#random.below(longValueRoot) ** 2, '-') : value;
  }

  #shuffled(): Key[] {
    const keys = [...allKeys];
    for (let i = keys.length - 1; i > 0; i--) {
      const j = this.#random.below(i + 1);
      [keys[i], keys[j]] = [keys[j]!, keys[i]!];
    }
    return keys;
  }

  #pick<T>(from: readonly T[]): T {
    return from[this.#random.below(from.length)]!;
  }

  #chance(p: number): boolean {
    return this.#random.next() < p;
  }
}
