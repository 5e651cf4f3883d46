import { memoizedByObject } from '../../base/memoized.ts';
import { rfc3339 } from '../../base/clock.ts';
import type { Columns } from '../../api/columns/columns.ts';
import { scaleColumns } from '../../api/columns/scale-columns.ts';
import { kindOf } from '../../api/kinds/lookup.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import type { ListMeta, Table, TableColumnDefinition, TableRow } from '../../api/types/meta-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Printer, TableOptions } from './printer.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import { columnDescription } from './column-descriptions.ts';
import { customRows } from './custom-rows.ts';

const genericColumns: ResourceInfo['columns'] = [
  { name: 'Name', type: 'string', format: 'name', priority: 0 },
  { name: 'Created At', type: 'date', format: '', priority: 0 },
];

/** The default columns for a kind that defines none: the name and the creation time. */
const genericRows: Columns<KubeObject> = {
  cells: ({ metadata }) => {
    const created = Date.parse(metadata?.creationTimestamp ?? '');
    return [metadata?.name ?? '', Number.isNaN(created) ? '<unknown>' : rfc3339(created)];
  },
};

interface TableFormat {
  readonly rows: Columns<KubeObject>;
  readonly columns: TableColumnDefinition[];
}

function makeFormat(resource: ResourceInfo): TableFormat {
  if (resource.custom !== undefined) {
    return { rows: customRows(resource), columns: definitionsOf(resource.columns) };
  }
  const own = resource.resource === 'scales' ? scaleColumns : kindOf(resource)?.columns;
  // Use the generic columns unless the kind has both its own cells and its own headings, because the two must match.
  if (own === undefined || resource.columns.length === 0) {
    return { rows: genericRows, columns: definitionsOf(genericColumns) };
  }
  return { rows: own, columns: definitionsOf(resource.columns, own.texts) };
}

const definitionsOf = (
  columns: ResourceInfo['columns'],
  texts?: Columns<KubeObject>['texts'],
): TableColumnDefinition[] =>
  columns.map(({ name, type, format, priority, description }) => ({
    name,
    type,
    format,
    description: description ?? columnDescription(name, texts),
    priority,
  }));

const formatOf = memoizedByObject(makeFormat);

/** Returns the `object` field of a table row. Clients use it to sort and filter rows, or to act on the object. */
function rowObject(object: KubeObject, resource: ResourceInfo, include: TableOptions['includeObject']): object | null {
  if (include === 'None') return null;
  if (include === 'Metadata') {
    return { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1', metadata: object.metadata };
  }
  return object.kind && object.apiVersion
    ? object
    : { ...object, kind: resource.kind, apiVersion: apiVersionOf(resource) };
}

export const tablePrinter: Printer = {
  table(resource, objects, options): Table {
    const format = formatOf(resource);
    const metadata: ListMeta = {};
    if (options.resourceVersion) metadata.resourceVersion = options.resourceVersion;
    if (options.continue) metadata.continue = options.continue;
    if (options.remainingItemCount !== undefined) metadata.remainingItemCount = options.remainingItemCount;
    const tableRows = objects.map((object): TableRow => {
      const row: TableRow = { cells: format.rows.cells(object, options.nowMs, objects) };
      const conditions = format.rows.conditions?.(object);
      if (conditions !== undefined) row.conditions = conditions;
      row.object = rowObject(object, resource, options.includeObject) as Record<string, unknown>;
      return row;
    });
    return {
      kind: 'Table',
      apiVersion: 'meta.k8s.io/v1',
      metadata,
      columnDefinitions: options.noHeaders ? (null as never) : format.columns, // Go writes a nil slice as null
      rows: tableRows,
    };
  },
};
