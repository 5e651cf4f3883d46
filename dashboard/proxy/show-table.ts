import { parseLabelSelector } from '../../api/meta/labels.ts';
import { systemClock } from '../../base/clock.ts';
import type { TableRequest, TableRow, TableWindow } from '../model/tables.ts';
import type { ApiAccess } from './api-access.ts';
import { WakeSignal } from './wake-signal.ts';
import type { Handler } from './exchange.ts';
import { arrangeRows, isSelector } from './row-order.ts';
import { pastTable } from './past-table.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { TableList, type TableSource } from './table-list.ts';

/**
 * The shortest pause between two updates of the page; changes during a pause are batched. The pause is also at least
 * `quietFactor` times the time taken to sort and send the last update, so a long table is sent less often.
 */
const quietMsMin = 100;
const quietFactor = 8;
/** A send also takes long if the tab has stalled. */
const quietMsMax = 5000;
const windowRowsMax = 1000;

/**
 * Identifies the list that a request needs from the API server.
 * The request's other fields only choose which rows of that list the page shows.
 */
const listIdOf = ({ kind, namespace, at, filter }: TableRequest): string =>
  JSON.stringify([kind, namespace, at, isSelector(filter) ? filter : '']);
const orderIdOf = ({ filter, sortBy, isDescending }: TableRequest): string =>
  JSON.stringify([filter, sortBy, isDescending]);

/** Holds the rows of one table on a page. It caches the sorted rows, so scrolling needs no new sort. */
class TableView {
  /** signalled when there may be something to send */
  readonly bell = new WakeSignal();
  /** signalled when the page sends a new request, which should be answered at once */
  readonly asked = new WakeSignal();
  readonly #api: ApiAccess;
  #request: TableRequest;
  readonly #record: ClusterRecord;
  #list: TableSource | undefined;
  #stop = new AbortController();
  #sorted: { readonly order: string; readonly rows: readonly TableRow[] } | undefined;
  #failure: Error | undefined;

  constructor(api: ApiAccess, record: ClusterRecord, request: TableRequest) {
    this.#api = api;
    this.#record = record;
    this.#request = request;
    this.#begin();
  }

  show(request: TableRequest): void {
    const isSame = listIdOf(request) === listIdOf(this.#request);
    this.#request = request;
    if (!isSame) this.#begin();
    this.asked.ring();
    this.bell.ring();
  }

  stop(): void {
    this.#stop.abort();
    this.asked.ring();
    this.bell.ring();
  }

  /** Returns the visible rows; undefined until the first rows arrive. Throws if the server refuses the list. */
  window(): TableWindow | undefined {
    if (this.#failure !== undefined) throw this.#failure;
    const list = this.#list;
    if (list === undefined || (list.columns.length === 0 && !list.isComplete)) return undefined;
    const order = orderIdOf(this.#request);
    if (this.#sorted?.order !== order)
      this.#sorted = { order, rows: arrangeRows(list.rows.values(), this.#request, list.columns) };
    const { rows } = this.#sorted;
    const { from: wanted, count } = this.#request;
    const from = Math.max(0, Math.min(wanted, rows.length - 1));
    return {
      columns: list.columns,
      emptyColumns: [...list.columns.keys()].filter((i) => rows.every(({ cells }) => (cells[i] ?? '') === '')),
      rows: rows.slice(from, from + Math.min(count, windowRowsMax)),
      from,
      total: list.rows.size,
      matching: rows.length,
      isComplete: list.isComplete,
      isCut: list.isCut,
    };
  }

  #begin(): void {
    this.#stop.abort();
    this.#stop = new AbortController();
    this.#list = undefined;
    this.#sorted = undefined;
    this.#failure = undefined;
    const { signal } = this.#stop;
    this.#run(signal).catch((error: Error) => {
      if (signal.aborted) return;
      this.#failure = error;
      this.bell.ring();
    });
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { kind, namespace, filter, at } = this.#request;
    const labelSelector = isSelector(filter) ? filter.trim() : '';
    if (at !== '') {
      this.#list = pastTable(this.#record, kind, namespace, Date.parse(at), parseLabelSelector(labelSelector));
      this.bell.ring();
      return;
    }
    const ref = await this.#api.ref(kind);
    if (signal.aborted) return;
    const list = new TableList(() => {
      this.#sorted = undefined;
      this.bell.ring();
    });
    this.#list = list;
    await list.run(this.#api.client, ref, { namespace, labelSelector }, signal);
  }
}

/** Sends the page the currently visible rows of a table, and sends them again whenever they change. */
export const showTable =
  (api: ApiAccess, record: ClusterRecord): Handler<'table'> =>
  async (first, { signal, send, onMore }) => {
    const view = new TableView(api, record, first);
    onMore((next) => view.show(next));
    signal.addEventListener('abort', () => view.stop());
    try {
      for (;;) {
        await view.bell.wait();
        if (signal.aborted) return;
        const began = systemClock.monotonicMs();
        const window = view.window();
        if (window === undefined) continue;
        await send(window);
        const tookMs = systemClock.monotonicMs() - began;
        await view.asked.wait(Math.min(quietMsMax, Math.max(quietMsMin, quietFactor * tookMs)));
      }
    } finally {
      view.stop();
    }
  };
