/** Builds the table rows of custom resources. Each column selects its value with a JSONPath. */
import { findByJsonPath, parseJsonPath, type JsonPath } from '../../api/crd/json-path.ts';
import { goJson, goPlain } from '../../api/meta/go-text.ts';
import { largeIntegerOf } from '../../api/meta/large-integer.ts';
import { timeMsOf } from '../../api/meta/time.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ResourceColumn, ResourceInfo } from '../../api/schema/resources.ts';
import { nameOf } from '../../api/columns/cell-text.ts';
import { since } from '../../api/columns/human-duration.ts';
import type { Cell, Columns } from '../../api/columns/columns.ts';

function cellOf(value: unknown, type: string, nowMs: number): Cell {
  if (value === null || value === undefined) return type === 'string' ? '<no value>' : null;
  if (type === 'string') return typeof value === 'object' ? goJson(value) : goPlain(value);
  if (largeIntegerOf(value) !== undefined) return type === 'integer' || type === 'number' ? (value as string) : null;
  if (type === 'integer') return typeof value === 'number' ? Math.trunc(value) : null;
  if (type === 'number') return typeof value === 'number' ? value : null;
  if (type === 'boolean') return typeof value === 'boolean' ? value : null;
  if (type !== 'date' || typeof value !== 'string') return null;
  if (value === '') return '<unknown>';
  return Number.isNaN(timeMsOf(value)) ? '<invalid>' : since(value, nowMs);
}

/** Returns a custom resource's columns. A row has the object's name, then the value at each column's JSONPath. */
export function customRows({ columns }: ResourceInfo): Columns<KubeObject> {
  const paths = columns
    .slice(1)
    .map((column): [ResourceColumn, JsonPath | undefined] => [column, parseJsonPath(column.jsonPath ?? '')]);
  return {
    cells: (object: KubeObject, nowMs) => [
      nameOf(object),
      ...paths.map(([{ type }, path]): Cell => {
        const [found] = path === undefined ? [] : findByJsonPath(object, path);
        return found === undefined ? null : cellOf(found, type, nowMs);
      }),
    ],
  };
}
