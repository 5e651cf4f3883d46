/** Requests a range of a list's rows. The proxy keeps the list, so the page holds only the rows that it shows. */
export interface TableRequest {
  readonly kind: string;
  /** '' for all namespaces */
  readonly namespace: string;
  /** the time at which to show the list, in RFC 3339; '' means the present */
  readonly at: string;
  /** words that a row must contain, or a label selector such as `app=web` */
  readonly filter: string;
  /** the index of the column to sort by; undefined keeps the server's order */
  readonly sortBy?: number;
  readonly isDescending?: boolean;
  readonly from: number;
  readonly count: number;
}

export interface TableColumn {
  readonly name: string;
  readonly description: string;
  /** 'time': the cell is an RFC 3339 time, shown as an age */
  readonly type: 'text' | 'number' | 'time';
  /** true for the extra columns of `kubectl get -o wide`, which are shown only if there is room */
  readonly isWide: boolean;
}

export type Cell = string | number | boolean | null;

export interface TableRow {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly cells: readonly Cell[];
}

export interface TableWindow {
  readonly columns: readonly TableColumn[];
  /** the indexes of the columns in which no matching row has a value */
  readonly emptyColumns: readonly number[];
  readonly rows: readonly TableRow[];
  readonly from: number;
  /** `total` counts the rows received so far, and `matching` those that pass the filter */
  readonly total: number;
  readonly matching: number;
  /** false while the proxy is still loading pages of the list */
  readonly isComplete: boolean;
  /** true if the proxy has truncated the list at its row limit */
  readonly isCut: boolean;
}
