import { evaluate, inRange, type LeaseEndRequest, type View } from '../evaluate.ts';
import { describeOperation, describeRequest } from '../describe.ts';
import { eventsDifference, resultDifference } from '../difference.ts';
import { noLease, isSerializable } from '../history.ts';
import type { Event, History, Key, Kv, LeaseName, Operation, Request, Response } from '../history.ts';
import { LeaseTimes } from '../lease-times.ts';
import type { Model, Timed } from './linearizability.ts';

/** An operation of the history, or a lease expiry. The model adds expiries, because no client requests them. */
export type ModelOperation = Operation | (Omit<Operation, 'request'> & { readonly request: LeaseEndRequest });

type StateParts = Pick<EtcdState, 'revision' | 'compactRevision' | 'kvs' | 'leases' | 'trail' | 'before'>;

/** Returns a 52-bit hash, which is a safe integer. It combines two multiplicative hashes. */
function hashText(text: string): number {
  let a = 0xdeadbeef;
  let b = 0x41c6ce57;
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i);
    a = Math.imul(a ^ c, 2654435761);
    b = Math.imul(b ^ c, 1597334677);
  }
  a = Math.imul(a ^ (a >>> 16), 2246822507) ^ Math.imul(b ^ (b >>> 13), 3266489909);
  b = Math.imul(b ^ (b >>> 16), 2246822507) ^ Math.imul(a ^ (a >>> 13), 3266489909);
  return (b & 0xfffff) * 2 ** 32 + (a >>> 0);
}

/** An immutable state; each write makes a new one. States that result from the same changes have the same `hash`. */
export class EtcdState implements View {
  readonly revision: number;
  readonly compactRevision: number;
  readonly kvs: ReadonlyMap<Key, Kv>;
  readonly leases: ReadonlySet<LeaseName>;
  /** a running hash of all events so far */
  readonly trail: number;
  /** the state at the previous revision */
  readonly before: EtcdState | undefined;
  readonly hash: number;

  constructor(parts: StateParts) {
    this.revision = parts.revision;
    this.compactRevision = parts.compactRevision;
    this.kvs = parts.kvs;
    this.leases = parts.leases;
    this.trail = parts.trail;
    this.before = parts.before;
    this.hash = hashText(`${this.trail}/${this.compactRevision}/${[...this.leases].sort().join()}`);
  }

  get(key: Key): Kv | undefined {
    return this.kvs.get(key);
  }

  list(key: Key, rangeEnd: Key | undefined): readonly Kv[] {
    if (rangeEnd === undefined || rangeEnd === '') {
      const kv = this.kvs.get(key);
      return kv === undefined ? [] : [kv];
    }
    return [...this.kvs.values()]
      .filter((kv) => inRange(kv.key, key, rangeEnd))
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  at(revision: number): View {
    if (revision >= this.revision || this.before === undefined) return this;
    let state = this.before;
    while (state.revision > revision && state.before !== undefined) state = state.before;
    return state;
  }

  hasLease(lease: LeaseName): boolean {
    return this.leases.has(lease);
  }

  commit(events: readonly Event[]): EtcdState {
    if (events.length === 0) return this;
    const kvs = new Map(this.kvs);
    let trail = this.trail;
    for (const { type, kv } of events) {
      if (type === 'put') kvs.set(kv.key, kv);
      else kvs.delete(kv.key);
      trail = hashText(`${trail}/${type}/${kv.key}/${kv.value}/${kv.lease}/${kv.modRevision}`);
    }
    return this.#with({ kvs, trail, revision: this.revision + 1, before: this });
  }

  withLeases(leases: ReadonlySet<LeaseName>): EtcdState {
    return this.#with({ leases });
  }

  compacted(compactRevision: number): EtcdState {
    return this.#with({ compactRevision });
  }

  #with(changes: Partial<StateParts>): EtcdState {
    const { revision, compactRevision, kvs, leases, trail, before } = this;
    return new EtcdState({ revision, compactRevision, kvs, leases, trail, before, ...changes });
  }
}

const emptyStore = new EtcdState({
  revision: 1,
  compactRevision: -1,
  kvs: new Map(),
  leases: new Set(),
  trail: 0,
  before: undefined,
});

function withoutEvents(
  state: EtcdState,
  request: ModelOperation['request'],
  response: Response | undefined,
): EtcdState {
  switch (request.kind) {
    case 'lease-grant': {
      const lease = response?.kind === 'lease-grant' ? response.lease : request.lease;
      return lease === noLease ? state : state.withLeases(new Set([...state.leases, lease]));
    }
    case 'lease-revoke':
    case 'lease-end':
      return state.withLeases(new Set([...state.leases].filter((lease) => lease !== request.lease)));
    case 'compact':
      return state.compacted(request.revision);
    default:
      return state;
  }
}

/** The etcd store as a model for the linearizability search. Each write must produce the events of `revisions`. */
export class EtcdModel implements Model<EtcdState, ModelOperation> {
  readonly #revisions: ReadonlyMap<number, readonly Event[]>;
  readonly #leases: LeaseTimes;

  constructor(history: History) {
    this.#revisions = new Map(history.revisions.map((record) => [record.revision, record.events]));
    this.#leases = new LeaseTimes(history);
  }

  init(): EtcdState {
    return emptyStore;
  }

  step(state: EtcdState, operation: ModelOperation): EtcdState | undefined {
    const next = this.#outcome(state, operation);
    return typeof next === 'string' ? undefined : next;
  }

  hash(state: EtcdState): number {
    return state.hash;
  }

  position(operation: ModelOperation): number | undefined {
    const { outcome, request } = operation;
    return outcome.status === 'ok' && request.kind !== 'lease-keep-alive' ? outcome.response.revision : undefined;
  }

  at(state: EtcdState): number {
    return state.revision;
  }

  /** Explains why an operation is impossible in a state. Undefined if it is possible. */
  explain(state: EtcdState, operation: ModelOperation): string | undefined {
    const next = this.#outcome(state, operation);
    return typeof next === 'string' ? next : undefined;
  }

  #outcome(state: EtcdState, operation: ModelOperation): EtcdState | string {
    const { request, outcome } = operation;
    if (request.kind === 'lease-keep-alive') return this.#keepAlive(state, operation);
    const response = outcome.status === 'ok' ? outcome.response : undefined;
    if (response !== undefined && response.revision !== state.revision && response.revision !== state.revision + 1) {
      return `reports revision ${response.revision}, but the store is at ${state.revision}`;
    }
    const effect = evaluate(state, request);
    if (outcome.status === 'error') {
      if ('error' in effect) return effect.error === outcome.error ? state : `should be refused as ${effect.error}`;
      return `should not be refused at revision ${state.revision}`;
    }
    if ('error' in effect) return `should be refused as ${effect.error}`;
    const next = withoutEvents(state.commit(effect.events), request, response);
    if (response === undefined) {
      if (next === state) return 'changes nothing';
    } else {
      if (next.revision !== response.revision) return `should have revision ${next.revision}, not ${response.revision}`;
      const text = resultDifference(effect.result, response);
      if (text !== undefined) return text;
    }
    return this.#known(state, next, effect.events);
  }

  #known(state: EtcdState, next: EtcdState, events: readonly Event[]): EtcdState | string {
    if (next.revision === state.revision) return next;
    const truth = this.#revisions.get(next.revision);
    if (truth === undefined) return `there is no revision ${next.revision}`;
    const text = eventsDifference(truth, events);
    return text === undefined ? next : `revision ${next.revision} has different events: ${text}`;
  }

  /** A member may report an expired lease as gone, even before the expiry is in the log. */
  #keepAlive(state: EtcdState, operation: ModelOperation): EtcdState | string {
    const { request, outcome } = operation;
    const { lease } = request as { lease: LeaseName };
    const alive = state.hasLease(lease);
    const gone =
      outcome.status === 'error' ||
      (outcome.status === 'ok' && outcome.response.kind === 'lease-keep-alive' && outcome.response.ttlSeconds <= 0);
    if (outcome.status === 'unknown') return 'changes nothing';
    if (!gone) return alive ? state : `lease ${lease} does not exist`;
    const mayBeOver = this.#leases.mayHaveEnded(lease, operation.return ?? Infinity);
    return alive && !mayBeOver ? `lease ${lease} exists and has not expired` : state;
  }
}

/**
 * Selects the operations for the search. It omits operations that definitely failed, and serializable reads (which may
 * be stale). It adds the expiry of each lease, which may be applied at any time after the lease's TTL ran out.
 */
export function timedOperations(history: History): Timed<ModelOperation>[] {
  const timed: Timed<ModelOperation>[] = [];
  for (const op of history.operations) {
    const { request, outcome, call } = op;
    if (outcome.status === 'failed' || isSerializable(request)) continue;
    if (history.compactedByOthers === true && outcome.status === 'error' && outcome.error === 'compacted') continue;
    if (outcome.status === 'unknown') {
      if (changesState(request)) timed.push({ op, call });
    } else timed.push({ op, call, return: op.return ?? Infinity });
  }
  let id = 0;
  const leases = new LeaseTimes(history);
  for (const grant of leases.all()) {
    const call = leases.expiryEarliest(grant);
    const op: ModelOperation = {
      id: --id,
      client: -1,
      call,
      request: { kind: 'lease-end', lease: grant.lease },
      outcome: { status: 'unknown' },
    };
    timed.push({ op, call });
  }
  const last = history.revisions.at(-1)?.revision;
  if (last !== undefined) timed.push({ op: finalRead(last), call: Infinity, return: Infinity });
  return timed;
}

/** Returns an artificial last read that sees `revision`. It forces the search to find a write for every revision. */
const finalRead = (revision: number): ModelOperation => ({
  id: 0,
  client: -1,
  call: Infinity,
  return: Infinity,
  request: { kind: 'range', key: '' },
  outcome: { status: 'ok', response: { kind: 'range', kvs: [], count: 0, revision } },
});

export const changesState = (request: Request): boolean =>
  request.kind !== 'range' && request.kind !== 'lease-keep-alive';

/** Describes an operation for a report. */
export function describeModelOperation(op: ModelOperation): string {
  if (op.id === 0) return 'the final check that every revision is explained by a write';
  return op.request.kind === 'lease-end' ? describeRequest(op.request) : describeOperation(op as Operation);
}

/** Applies the operations in the given order, which the search found, and returns the resulting state. */
export function stateAfter(model: EtcdModel, operations: readonly ModelOperation[]): EtcdState {
  let state = model.init();
  for (const op of operations) state = model.step(state, op) ?? state;
  return state;
}
