import { isCollection, parseDocument } from 'yaml';
import { writeYaml } from '../../api/codec/yaml.ts';
import type { YamlLine } from '../../diagnosis/model/evidence.ts';
import type { AnyObject } from '../../diagnosis/model/object.ts';

const linesBefore = 3;
const linesMax = 14;

/**
 * Returns the YAML without managedFields. The user can safely edit and save it, because the server keeps the stored
 * managedFields if an update omits them.
 */
export function yamlOf({ apiVersion, kind, metadata = {}, ...rest }: AnyObject): string {
  const { managedFields: _, ...shown } = metadata;
  return writeYaml({ apiVersion, kind, metadata: shown, ...rest }, { lineWidth: 0 });
}

/**
 * Returns the numbers of a field's first and last line, counted from 1.
 * For a missing field, it returns the lines of the nearest existing parent.
 */
export function linesOfField(
  yaml: string,
  field: string,
): { readonly first: number; readonly last: number } | undefined {
  const document = parseDocument(yaml);
  const steps = field.split('.').map((step) => (/^\d+$/.test(step) ? Number(step) : step));
  while (steps.length > 0 && !document.hasIn(steps)) steps.pop();
  if (steps.length === 0) return undefined;
  const node = document.getIn(steps, true) as { range?: [number, number, number] } | undefined;
  if (!node?.range) return undefined;
  const lineAt = (offset: number): number => yaml.slice(0, offset).split('\n').length;
  const first = lineAt(node.range[0]);
  const last = lineAt(Math.max(node.range[0], node.range[1] - 1));
  // a block map or list starts on the line below its key, so include the key's line
  const isBelowKey = isCollection(node) && typeof steps.at(-1) === 'string' && !node.flow;
  return { first: isBelowKey ? first - 1 : first, last };
}

/** Returns the lines around a field, with the field marked. */
export function excerptOf(object: AnyObject, field: string): readonly YamlLine[] {
  const yaml = yamlOf(object);
  const found = linesOfField(yaml, field);
  if (found === undefined) return [];
  const { first, last } = found;
  const from = Math.max(1, first - linesBefore);
  const lines = yaml.trimEnd().split('\n');
  return lines.slice(from - 1, from - 1 + linesMax).flatMap((text, i) => {
    const number = from + i;
    return number > last + 2 ? [] : [{ number, text, isMarked: number >= first && number <= last }];
  });
}
