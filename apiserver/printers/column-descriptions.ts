import { lookupTable } from '../../base/lookup-table.ts';
import type { ColumnText } from '../../api/columns/columns.ts';
import { fieldDescription } from '../openapi/descriptions.ts';

const objectMeta = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';

/** Columns that mean the same for every kind, with the metadata field that they show. */
const metadataColumns = lookupTable<string>({
  Name: 'name',
  Age: 'creationTimestamp',
  'Created At': 'creationTimestamp',
});

const sharedColumns = lookupTable<string>({
  Containers: 'Names of each container in the template.',
  Images: 'Images referenced by each container in the template.',
});

/** Matches the sentence that Kubernetes drops when it reuses an RBAC field's description for a column. */
const sentenceToRemove = (type: string): RegExp =>
  type.startsWith('io.k8s.api.rbac.') ? / This field is immutable\.$/ : /$/;

/** Returns a field's description without the list of enum values, which appears only in OpenAPI documents. */
const shownText = (type: string, field: string): string =>
  fieldDescription(type, field)
    .replace(/\n\nPossible enum values:[^]*$/, '')
    .replace(sentenceToRemove(type), '');

/** Returns the description of a table column, or '' if it has none. `texts` holds the kind's own descriptions. */
export function columnDescription(column: string, texts: Readonly<Record<string, ColumnText>> = {}): string {
  const metadataField = metadataColumns[column];
  if (metadataField !== undefined) return shownText(objectMeta, metadataField);
  const known = texts[column] ?? sharedColumns[column] ?? '';
  return typeof known === 'string' ? known : shownText(`io.k8s.api.${known[0]}`, known[1]);
}
