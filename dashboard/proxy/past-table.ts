import { everything } from '../../api/meta/labels.ts';
import { rfc3339 } from '../../base/clock.ts';
import type { TableRow } from '../model/tables.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { briefAt, objectsAt } from '../../diagnosis/record/past.ts';
import type { TableSource } from './table-list.ts';

const columns = [
  { name: 'Name', description: '', type: 'text', isWide: false },
  { name: 'Status', description: 'the state at the selected time', type: 'text', isWide: false },
  { name: 'Age', description: '', type: 'time', isWide: false },
] as const;

/** Builds a table of a kind's objects at `atMs` from the recorded history, because the API serves only the present. */
export function pastTable(
  record: ClusterRecord,
  kind: string,
  namespace: string,
  atMs: number,
  selector = everything,
): TableSource {
  const rows = new Map<string, TableRow>();
  for (const recorded of objectsAt(record, kind, namespace, atMs)) {
    if (!selector.empty && !selector.matches(record.versionAt(recorded, atMs)?.metadata?.labels)) continue;
    const { link, createdMs } = recorded;
    const text = briefAt(record, recorded, atMs)?.text ?? '';
    const { uid, name } = link;
    rows.set(uid, { uid, name, namespace: link.namespace, cells: [name, text, rfc3339(createdMs)] });
  }
  return { rows, columns, isComplete: true, isCut: false };
}
