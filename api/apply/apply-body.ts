import { yamlText } from '../../base/text/yaml-text.ts';
import { isObject } from '../../base/json-object.ts';
import { newBadRequest } from '../meta/status.ts';
import { JsonSyntaxError } from '../codec/json-scanner.ts';
import { goJsonType } from '../codec/strict.ts';
import { parseYaml } from '../codec/yaml.ts';

export interface ApplyPatch {
  readonly config: Record<string, unknown>;
  /** a message for each duplicate key */
  readonly duplicates: readonly string[];
  readonly strictError?: string;
}

/** Reads the YAML (or JSON) of a server-side apply. Throws StatusError 400. */
export function readApplyPatch(body: Uint8Array): ApplyPatch {
  const { value, duplicates } = parsed(yamlText(body));
  if (value === null || value === undefined) return { config: {}, duplicates };
  if (!isObject(value)) {
    const why = `json: cannot unmarshal ${goJsonType(value)} into Go value of type map[string]interface {}`;
    throw newBadRequest(`error decoding patch: error unmarshaling JSON: while decoding JSON: ${why}`);
  }
  if (duplicates.length === 0) return { config: value, duplicates };
  const strictError = `error converting YAML to JSON: yaml: unmarshal errors:\n  ${duplicates.join('\n  ')}`;
  return { config: value, duplicates, strictError };
}

function parsed(text: string): { value: unknown; duplicates: readonly string[] } {
  try {
    return parseYaml(text);
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    throw newBadRequest(`error encoding patch: ${error.message}`);
  }
}
