import { parseQuantity } from '../../api/meta/quantity.ts';
import { ownDurationMs } from '../../base/time/go-duration.ts';
import type { Cell, TableColumn, TableRequest, TableRow } from '../model/tables.ts';

const numberDigits = 20;

/**
 * Returns a sort key for natural order: `web-9` before `web-10`. Intl.Collator is too slow for this: it takes 0.1 s for
 * 10,000 rows.
 */
const orderKey = (text: string): string =>
  text.toLowerCase().replaceAll(/\d+/g, (digits) => digits.padStart(numberDigits, '0'));

/** Returns the milliseconds of a duration in a table, where it may begin with years. Undefined for any other text. */
export const cellDurationMs = (text: string): number | undefined =>
  /^(\d+[smhdy])+$/.test(text)
    ? ownDurationMs(text.replace(/^(\d+)y(?:(\d+)d)?/, (_, years, days = 0) => `${years * 365 + Number(days)}d`))
    : undefined;

/** Sizes such as `500Mi` and durations such as `2m5s` sort by their value. */
function cellKey(text: string): number | string {
  if (/^\d+((\.\d+)?(k|Ki|[MGTP]i?))?$/.test(text)) return Number(parseQuantity(text).nano);
  return cellDurationMs(text) ?? orderKey(text);
}

const nameKeys = new WeakMap<TableRow, string>();
function nameKeyOf(row: TableRow): string {
  return nameKeys.getOrInsertComputed(row, () => orderKey(`${row.namespace}\0${row.name}`));
}

/** `app=web`, `!beta` and `tier in (a, b)` are label selectors; other strings are words to look for. */
export const isSelector = (filter: string): boolean => /^[^\s]*[=!]|\s(not)?in\s*\(/.test(filter.trim());

const compare = <T extends number | string>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0);

/** Numbers come before strings. The cells of an Age column hold RFC 3339 times, which sort as strings. */
function compareKeys(a: number | string, b: number | string): number {
  if (typeof a === 'number') return typeof b === 'number' ? a - b : -1;
  return typeof b === 'number' ? 1 : compare(a, b);
}

/** Returns the rows that contain every word of the filter, sorted as the request specifies. */
export function arrangeRows(
  rows: Iterable<TableRow>,
  { filter, sortBy, isDescending = false }: Pick<TableRequest, 'filter' | 'sortBy' | 'isDescending'>,
  columns: readonly Pick<TableColumn, 'name' | 'type'>[] = [],
): readonly TableRow[] {
  const words = isSelector(filter) ? [] : filter.toLowerCase().split(/\s+/).filter(Boolean);
  // the page shows times as ages, so their digits must not match
  const hasTime = columns.map(({ name, type }) => type === 'time' || name === 'Restarts');
  const searched = (cell: Cell, i: number): Cell => (hasTime[i] ? String(cell ?? '').replace(/\d{4}-\S+Z/, '') : cell);
  const textOf = ({ namespace, cells }: TableRow): string =>
    `${namespace} ${cells.map(searched).join(' ')}`.toLowerCase();
  const found = [...rows].filter((row) => {
    if (words.length === 0) return true;
    const text = textOf(row);
    return words.every((word) => text.includes(word));
  });
  if (sortBy === undefined) return found.sort((a, b) => compare(nameKeyOf(a), nameKeyOf(b)));
  // `sortBy` -1 means the Namespace column, which is not among the row's cells
  const cellOf = (row: TableRow): Cell => (sortBy === -1 ? row.namespace : (row.cells[sortBy] ?? ''));
  // cache the sort keys, because most columns repeat a few values
  const keys = new Map<Cell, number | string>();
  const keyOf = (cell: Cell): number | string => {
    const key = keys.get(cell) ?? (typeof cell === 'number' ? cell : cellKey(String(cell ?? '')));
    keys.set(cell, key);
    return key;
  };
  const sign = isDescending ? -1 : 1;
  return found
    .map((row) => ({ row, key: keyOf(cellOf(row)) }))
    .sort((a, b) => sign * compareKeys(a.key, b.key) || compare(nameKeyOf(a.row), nameKeyOf(b.row)))
    .map(({ row }) => row);
}
