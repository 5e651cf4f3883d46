import { partitionPoint } from '../../base/partition-point.ts';
import type {
  Compare,
  Event,
  History,
  Kv,
  Operation,
  Request,
  Response,
  TxnStep,
  TxnStepResult,
  Watch,
  WatchResponse,
} from '../../check/history.ts';

/**
 * Renumbers a history's revisions as if the load (the test's own clients) were the store's only writer. Revisions that
 * touched no key of the load, such as the API servers' writes, are skipped. A linearizable history stays linearizable.
 *
 *     revision of the store      7    8    9    10   11         8 and 10 touched keys of the load
 *     revision of the history    1    2    2    3    3
 */
export class Projection {
  readonly #touched: readonly number[];

  /** `touched` lists the store's revisions that touched a key of the load, in ascending order. */
  constructor(touched: readonly number[]) {
    this.#touched = touched;
  }

  /** Converts a revision of the store to the history's revision with the same state. */
  revision(revision: number): number {
    return 1 + partitionPoint(this.#touched, (touched) => touched <= revision);
  }

  /** Converts the revision that a request asks for. 0 means the current revision, and stays 0. */
  #asked(revision: number | undefined): number | undefined {
    return revision === undefined || revision === 0 ? revision : this.revision(revision);
  }

  history(history: History): History {
    return {
      ...history,
      operations: history.operations.map((operation) => this.#operation(operation)),
      ...(history.watches && { watches: history.watches.map((watch) => this.#watch(watch)) }),
      revisions: history.revisions.map((record) => ({
        ...record,
        revision: this.revision(record.revision),
        events: record.events.map((event) => this.#event(event)),
      })),
    };
  }

  #operation(operation: Operation): Operation {
    const { outcome } = operation;
    return {
      ...operation,
      request: this.#request(operation.request),
      outcome: outcome.status === 'ok' ? { ...outcome, response: this.#response(outcome.response) } : outcome,
    };
  }

  #request(request: Request): Request {
    if (request.kind === 'range') return { ...request, revision: this.#asked(request.revision) };
    return request.kind === 'txn' ? this.#step(request) : request;
  }

  #step(step: TxnStep): TxnStep {
    if (step.kind === 'range') return { ...step, revision: this.#asked(step.revision) };
    if (step.kind !== 'txn') return step;
    return {
      ...step,
      compare: step.compare.map((compare) => this.#compare(compare)),
      success: step.success.map((one) => this.#step(one)),
      failure: step.failure.map((one) => this.#step(one)),
    };
  }

  /**
   * Converts the operand of a mod or create revision comparison. The operand is a revision that changed a key of the
   * load, so the comparison's result stays the same.
   */
  #compare(compare: Compare): Compare {
    const isRevision = compare.target === 'mod' || compare.target === 'create';
    return isRevision && compare.operand !== 0
      ? { ...compare, operand: this.revision(Number(compare.operand)) }
      : compare;
  }

  #response(response: Response): Response {
    return { ...this.#result(response), revision: this.revision(response.revision) };
  }

  #result(result: TxnStepResult): TxnStepResult;
  #result(result: Response): Response;
  #result(result: TxnStepResult | Response): TxnStepResult | Response {
    switch (result.kind) {
      case 'put':
        return result.prevKv ? { ...result, prevKv: this.#kv(result.prevKv) } : result;
      case 'range':
        return { ...result, kvs: result.kvs.map((kv) => this.#kv(kv)) };
      case 'delete':
        return result.prevKvs ? { ...result, prevKvs: result.prevKvs.map((kv) => this.#kv(kv)) } : result;
      case 'txn':
        return { ...result, responses: result.responses.map((one) => this.#result(one)) };
      default:
        return result;
    }
  }

  #kv(kv: Kv): Kv {
    const createRevision = kv.createRevision === 0 ? 0 : this.revision(kv.createRevision);
    return { ...kv, createRevision, modRevision: this.revision(kv.modRevision) };
  }

  #event(event: Event): Event {
    return { ...event, kv: this.#kv(event.kv), ...(event.prevKv && { prevKv: this.#kv(event.prevKv) }) };
  }

  #watch(watch: Watch): Watch {
    const { startRevision = 0 } = watch.request;
    // begin at the first revision at or after `startRevision` that touched a key of the load
    const start = startRevision === 0 ? 0 : this.revision(startRevision - 1) + 1;
    return {
      ...watch,
      request: { ...watch.request, startRevision: start },
      responses: watch.responses.map((response): WatchResponse => ({
        ...response,
        revision: this.revision(response.revision),
        // the compacted revision may have touched no key of the load, so round it up to the next revision that did
        ...(response.compactRevision && { compactRevision: this.revision(response.compactRevision) + 1 }),
        ...(response.events && { events: response.events.map((event) => this.#event(event)) }),
      })),
    };
  }
}
