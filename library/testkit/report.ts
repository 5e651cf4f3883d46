import { stringify } from 'yaml';
import type { KubeObject } from '../../client/types.ts';

const objectLinesMax = 60;

/** The metadata fields that the report of a failed test shows. managedFields is left out, because it is so long. */
const metadataShown = ['name', 'namespace', 'generation', 'deletionTimestamp', 'finalizers', 'labels', 'annotations'];

/** The object as YAML, with the status first, because the output may be truncated. */
export function objectLines(object: KubeObject): string[] {
  const { apiVersion, kind, metadata, status, ...rest } = object as KubeObject & { status?: unknown };
  const shown = Object.entries(metadata ?? {}).filter(([field]) => metadataShown.includes(field));
  const value = {
    apiVersion,
    kind,
    metadata: Object.fromEntries(shown),
    ...(status !== undefined && { status }),
    ...rest,
  };
  const lines = stringify(value, { lineWidth: 0 }).trimEnd().split('\n');
  if (lines.length <= objectLinesMax) return lines;
  return [...lines.slice(0, objectLinesMax), `… and ${lines.length - objectLinesMax} more lines`];
}
