import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { countText } from '../../model/count-text.ts';
import type { Cell, TableColumn, TableRow, TableWindow } from '../../model/tables.ts';
import { levelOfWord } from '../../../diagnosis/model/state-words.ts';
import { kindNamed, plural } from '../kinds.ts';
import { Age } from '../parts/age.tsx';
import { Mark, isDone } from '../parts/mark.tsx';
import { Notice } from '../parts/notice.tsx';
import { changeQuery, moment, namespace, objectHref, route } from '../route.ts';
import { useTopic } from '../use-topic.ts';

/** Extra rows outside the viewport, so that they are ready when the user scrolls. */
const spareRows = 15;
const filterPauseMs = 120;

const stateColumns = new Set(['Status', 'Ready', 'Phase', 'State', 'Condition']);

function CellText({ column, cell, status }: { column: TableColumn; cell: Cell; status: string }) {
  if (cell === null || cell === '') return <>–</>;
  if (column.type === 'time' && /^\d{4}-/.test(String(cell))) return <Age since={String(cell)} />;
  const [, restarts, since] = /^(\d+) \((\S+Z) ago\)$/.exec(String(cell)) ?? [];
  if (since !== undefined)
    return (
      <>
        {restarts} (<Age since={since} /> ago)
      </>
    );
  // do not show `0/1` as waiting for a pod that has failed or completed
  const isShownByStatus = column.name === 'Ready' && (isDone(status) || levelOfWord('Status', status) !== 'good');
  const isState = stateColumns.has(column.name) && !isShownByStatus;
  const level = isState ? levelOfWord(column.name, String(cell)) : 'good';
  return level === 'good' && !(isState && isDone(String(cell))) ? (
    <>{String(cell)}</>
  ) : (
    <span class={`state ${level}`}>
      <Mark level={level} state={String(cell)} />
      {String(cell)}
    </span>
  );
}

interface Shown {
  readonly column: TableColumn;
  readonly index: number;
}

/** All columns that have a value; the wide ones only if there is room. */
function shownColumns(table: TableWindow | undefined, width: number): readonly Shown[] {
  const all = (table?.columns ?? [])
    .map((column, index) => ({ column, index }))
    .filter(({ index }) => !table?.emptyColumns.includes(index));
  const roomForWide = width > 1100;
  return all.filter(({ column }) => !column.isWide || roomForWide);
}

const useSorting = () => {
  const [by = '', direction] = (route.value.query['sort'] ?? '').split(':');
  const sortBy = by === '' ? undefined : Number(by);
  const isDescending = direction === 'down';
  const sort = (index: number): void => {
    const isSame = sortBy === index;
    if (isSame && isDescending) changeQuery({ sort: '' });
    else changeQuery({ sort: `${index}${isSame ? ':down' : ''}` });
  };
  return { sortBy, isDescending, sort };
};

interface HeadProps {
  readonly columns: readonly Shown[];
  readonly sorting: ReturnType<typeof useSorting>;
  readonly withNamespace: boolean;
}

function Head({ columns, sorting: { sortBy, isDescending, sort }, withNamespace }: HeadProps) {
  const head = (name: string, index: number, hint = '') => {
    const direction = sortBy !== index ? 'none' : isDescending ? 'descending' : 'ascending';
    return (
      <th key={index} scope="col" aria-sort={direction}>
        <button type="button" title={hint} onClick={() => sort(index)}>
          {name}
        </button>
      </th>
    );
  };
  return (
    <thead>
      <tr>
        {columns.slice(0, 1).map(({ column, index }) => head(column.name, index, column.description))}
        {withNamespace && head('Namespace', -1)}
        {columns.slice(1).map(({ column, index }) => head(column.name, index, column.description))}
      </tr>
    </thead>
  );
}

interface RowProps {
  readonly row: TableRow;
  readonly columns: readonly Shown[];
  readonly withNamespace: boolean;
  readonly kind: string;
  readonly index: number;
}

function Row({ row, columns, withNamespace, kind, index }: RowProps) {
  const address = objectHref(kind, row.namespace, row.name);
  const [first, ...others] = columns;
  const status = String(row.cells[columns.find(({ column }) => column.name === 'Status')?.index ?? -1] ?? '');
  return (
    <tr aria-rowindex={index + 2} data-uid={row.uid}>
      <th scope="row">
        <a href={address}>
          {first === undefined ? (
            row.name
          ) : (
            <CellText column={first.column} cell={row.cells[first.index] ?? row.name} status={status} />
          )}
        </a>
      </th>
      {withNamespace && <td class="namespace">{row.namespace}</td>}
      {others.map(({ column, index: at }) => (
        <td key={at} class={column.type} data-column={column.name}>
          <CellText column={column} cell={row.cells[at] ?? null} status={status} />
        </td>
      ))}
    </tr>
  );
}

/** Moves the focus along the rows with the arrow keys, and with j and k. */
function onRowKey(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1 }[event.key];
  const row = (event.target as HTMLElement).closest('tr');
  if (step === undefined || row === null || event.ctrlKey || event.metaKey) return;
  const next = step === 1 ? row.nextElementSibling : row.previousElementSibling;
  const link = next?.querySelector('a');
  if (!link) return;
  event.preventDefault();
  link.focus();
  link.scrollIntoView({ block: 'nearest' });
}

const shownText = ({ total, matching, isComplete, isCut }: TableWindow, filter: string): string => {
  const all = `${countText(total)}${isCut ? ' or more' : ''}`;
  const found = filter === '' ? all : `${countText(matching)} of ${all}`;
  return isComplete ? found : `${found} so far`;
};

function Filter() {
  const applied = route.value.query['q'] ?? '';
  const text = useSignal(applied);
  const timer = useRef(0);
  // links and the Back button change the filter too
  useLayoutEffect(() => {
    text.value = applied;
  }, [applied]);
  return (
    <input
      type="search"
      class="filter"
      id="filter"
      placeholder="Filter: words, or app=web"
      aria-label="Filter the rows by words, or by a label such as app=web"
      value={text}
      onInput={({ currentTarget }) => {
        text.value = currentTarget.value;
        clearTimeout(timer.current);
        timer.current = setTimeout(() => changeQuery({ q: text.value }), filterPauseMs);
      }}
      onKeyDown={(event) => {
        if (event.key !== 'ArrowDown' && event.key !== 'Enter') return;
        event.preventDefault();
        document.querySelector<HTMLElement>('tbody a')?.focus();
      }}
    />
  );
}

/** The rows that the scroller shows, from its position and size. */
function useVisibleRows() {
  const scroller = useRef<HTMLDivElement>(null);
  const view = useSignal({ from: 0, count: 40, rowPx: 30, widthPx: innerWidth });
  const look = (): void => {
    const element = scroller.current;
    if (element === null) return;
    const rowPx = Number.parseFloat(getComputedStyle(element).getPropertyValue('--row')) || 30;
    const from = Math.max(0, Math.floor(element.scrollTop / rowPx) - spareRows);
    const count = Math.ceil(element.clientHeight / rowPx) + 2 * spareRows;
    const old = view.value;
    // move in steps, so that scrolling by one row sends no request. The last step to the top may be short
    const step = from === 0 ? 1 : spareRows / 2;
    const isNear = Math.abs(old.from - from) < step && old.count === count;
    if (isNear && old.rowPx === rowPx && old.widthPx === element.clientWidth) return;
    view.value = { from, count, rowPx, widthPx: element.clientWidth };
  };
  useLayoutEffect(() => {
    look();
    addEventListener('resize', look);
    return () => removeEventListener('resize', look);
  }, []);
  return { scroller, view: view.value, look };
}

/** All objects of a kind, with the columns of the API server. */
export function ListView({ kind }: { kind: string }) {
  const { scroller, view, look } = useVisibleRows();
  const sorting = useSorting();
  const filter = route.value.query['q'] ?? '';
  const info = kindNamed(kind);
  const inNamespace = info?.isNamespaced === false ? '' : namespace.value;
  const { sortBy, isDescending } = sorting;
  const { from, count } = view;
  const request = { kind, namespace: inNamespace, at: moment.value, filter, sortBy, isDescending, from, count };
  const { value, failure } = useTopic('table', request, kind);
  const table = failure.value === undefined ? value.value : undefined;
  useEffect(() => {
    scroller.current?.scrollTo(0, 0);
  }, [kind, filter, inNamespace, sortBy, isDescending]);
  const columns = shownColumns(table, view.widthPx);
  const withNamespace = info?.isNamespaced !== false && inNamespace === '';
  const space = (rows: number) => <tr class="space" aria-hidden="true" style={{ height: `${rows * view.rowPx}px` }} />;
  return (
    <section class="list">
      <header class="title">
        <h1>{info === undefined ? kind : plural(info)}</h1>
        <p class="count" role="status">
          {table && shownText(table, filter)}
        </p>
        <Filter key={kind} />
      </header>
      <div class="scroller" ref={scroller} onScroll={look} tabIndex={-1}>
        {failure.value !== undefined ? (
          <Notice title={`${kind} cannot be shown`} text={failure.value.message} />
        ) : table?.matching === 0 && table.isComplete ? (
          <Notice title={filter === '' ? 'There are none' : 'No row matches the filter'} />
        ) : (
          <table aria-rowcount={(table?.matching ?? 0) + 1} onKeyDown={onRowKey}>
            <Head columns={columns} sorting={sorting} withNamespace={withNamespace} />
            <tbody>
              {table && space(table.from)}
              {table?.rows.map((row, i) => (
                <Row
                  key={row.uid}
                  row={row}
                  kind={kind}
                  columns={columns}
                  withNamespace={withNamespace}
                  index={table.from + i}
                />
              ))}
              {table && space(Math.max(0, table.matching - table.from - table.rows.length))}
            </tbody>
          </table>
        )}
      </div>
    </section>
  );
}
