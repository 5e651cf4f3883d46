import type { TableRowCondition } from '../types/meta-v1.ts';

export type Cell = string | number | boolean | null;

/** A column's description: a string, or the API field to copy it from, such as `['core.v1.PodSpec', 'nodeName']`. */
export type ColumnText = string | readonly [type: string, field: string];

/** Computes the cells that `kubectl get` shows for a kind. Column names and types come from generated data. */
export interface Columns<T> {
  /** the cells of a row, in column order, including those that only `-o wide` shows. `listed` has all rows' objects */
  cells(object: T, nowMs: number, listed?: readonly T[]): Cell[];
  conditions?(object: T): TableRowCondition[] | undefined;
  /** descriptions by column name; not needed for columns that all kinds share */
  readonly texts?: Readonly<Record<string, ColumnText>>;
}
