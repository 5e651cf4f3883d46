import { exactJson } from '../../api/meta/large-integer.ts';
import type { ObjectMeta } from '../../api/types/meta-v1.ts';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { isForbidden } from '../../client/api-errors.ts';
import type { Follower, ListWatchOptions } from '../../client/list-watch.ts';
import type { KubeClient, ResourceRef } from '../../client/types.ts';
import type { Cell, TableColumn, TableRow } from '../model/tables.ts';
import { followList } from './follow-list.ts';
import { cellDurationMs } from './row-order.ts';

/** Longer lists are truncated. Users can filter by namespace or label to see the rest. */
export const rowsMax = 50_000;

interface ApiTable {
  readonly metadata?: ObjectMeta;
  readonly columnDefinitions?: readonly {
    readonly name: string;
    readonly type: string;
    readonly description?: string;
    readonly priority?: number;
  }[];
  readonly rows?: readonly {
    readonly cells: readonly unknown[];
    readonly object?: { readonly metadata?: ObjectMeta };
  }[];
  /** servers that do not support the Table format answer with a plain list */
  readonly items?: readonly { readonly metadata?: ObjectMeta }[];
}

const plainColumns = [
  { name: 'Name', type: 'string' },
  { name: 'Age', type: 'string' },
];

/** Built-in kinds declare these columns as strings, although they hold ages. */
const ageColumns = new Set(['Age', 'First Seen', 'Last Seen', 'Last Schedule']);

/** Converts an age that the server has just printed to a time, so that the page can keep the age current. */
function timeOf(age: string): string {
  const ms = cellDurationMs(age);
  return ms === undefined ? age : rfc3339(Math.max(0, systemClock.nowMs() - ms));
}

const cellOf = (value: unknown, column: TableColumn | undefined): Cell => {
  if (value === null || value === undefined || value === '<none>' || value === '<unset>') return null;
  if (typeof value === 'string' && column?.type === 'time') return timeOf(value);
  if (typeof value === 'string' && column?.name === 'Restarts') return value.replace(/\w+(?= ago\)$)/, timeOf);
  return typeof value === 'object' ? exactJson(value) : (value as Cell);
};

/** The rows of a list that have arrived so far. */
export interface TableSource {
  readonly rows: ReadonlyMap<string, TableRow>;
  readonly columns: readonly TableColumn[];
  readonly isComplete: boolean;
  readonly isCut: boolean;
}

/**
 * A list of objects as a table, with the columns that the API server defines, kept up to date by a watch.
 * It is read in pages, so the first rows can be shown at once.
 */
export class TableList implements Follower<ApiTable>, TableSource {
  readonly #changed: () => void;
  rows = new Map<string, TableRow>();
  /** the rows of a relist, which replace the current rows once the relist is complete */
  #next = this.rows;
  columns: readonly TableColumn[] = [];
  #ageColumn = -1;
  isComplete = false;
  isCut = false;

  /** `changed` is called after every change, so it must be cheap, like setting a flag. */
  constructor(changed: () => void) {
    this.#changed = changed;
  }

  /** Lists and watches until `signal` aborts. Rejects if the server refuses the list. */
  async run(client: KubeClient, ref: ResourceRef, filter: ListWatchOptions, signal: AbortSignal): Promise<void> {
    const resource = client.resource<ApiTable>(ref, { asTable: true });
    try {
      await followList(resource, filter, this, signal);
    } catch (error) {
      // if listing is now forbidden as well as watching, throw the list's error, which makes the page retry
      if (this.isComplete && isForbidden(error)) await resource.list({ ...filter, limit: 1, signal });
      throw error;
    }
  }

  begin(): void {
    this.#next = new Map();
    if (!this.isComplete) this.rows = this.#next;
  }

  page(body: ApiTable): boolean {
    // a relist may have other columns, if the CRD has changed
    if (body.columnDefinitions?.length) this.columns = [];
    this.#add(this.#next, body);
    this.isCut = this.#next.size >= rowsMax;
    this.#changed();
    return !this.isCut;
  }

  complete(): void {
    this.rows = this.#next;
    this.isComplete = true;
    this.#changed();
  }

  event(type: string, object: ApiTable): void {
    if (type === 'DELETED') this.rows.delete((object.rows?.[0]?.object?.metadata ?? object.metadata)?.uid ?? '');
    else this.#add(this.rows, object.rows === undefined ? { items: [object] } : object);
    this.#changed();
  }

  #add(rows: Map<string, TableRow>, table: ApiTable): void {
    const definitions = table.rows === undefined ? plainColumns : (table.columnDefinitions ?? []);
    if (this.columns.length === 0 && definitions.length > 0) this.#readColumns(definitions);
    const plain = table.items?.map(({ metadata }) => ({ cells: [metadata?.name ?? '', ''], object: { metadata } }));
    for (const { cells, object } of table.rows ?? plain ?? []) {
      const { uid, name = '', namespace = '', creationTimestamp = null } = object?.metadata ?? {};
      const id = uid ?? `${namespace}/${name}`;
      const known = cells.map((cell, i) => (i === this.#ageColumn ? creationTimestamp : cellOf(cell, this.columns[i])));
      rows.set(id, { uid: id, namespace, name, cells: known });
    }
  }

  #readColumns(definitions: NonNullable<ApiTable['columnDefinitions']>): void {
    this.columns = definitions.map(({ name, type, description = '', priority = 0 }) => ({
      name,
      description,
      type:
        type === 'integer' || type === 'number' ? 'number' : type === 'date' || ageColumns.has(name) ? 'time' : 'text',
      isWide: priority > 0,
    }));
    // the page computes the Age column itself, because the server's formatted age would soon be stale
    this.#ageColumn = this.columns.findIndex(({ name, type }) => name === 'Age' && type === 'time');
  }
}
