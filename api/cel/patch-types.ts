/** The CEL types that mutating policies return: `Object{spec: Object.spec{…}}` and `JSONPatch{op: "add", …}`. */
import type { Library, StructDeclaration } from './environment.ts';
import { EvaluationError } from './errors.ts';
import { toJson } from './json-values.ts';
import { dynType, stringType, structType, type CelType } from './types.ts';
import { CelList, CelMap, CelObject, FieldsObject, type CelValue } from './values.ts';
import { traversal } from './libraries/costs.ts';

export const objectType = structType('Object');
export const jsonPatchType = structType('JSONPatch');

const jsonPatchFields: Readonly<Record<string, CelType>> = {
  op: stringType,
  path: stringType,
  from: stringType,
  value: dynType,
};

/** The type that we report for a field name that `JSONPatch` does not have. */
const unknownFieldType = structType('');

/** Looks up `JSONPatch`, `Object`, and nested types, which are named by their field path: `Object.spec`. */
export const patchStructs = (name: string): StructDeclaration | undefined => {
  if (name === jsonPatchType.name) {
    return {
      type: jsonPatchType,
      field: (field) => (Object.hasOwn(jsonPatchFields, field) ? jsonPatchFields[field] : unknownFieldType),
      construct: (fields) => new FieldsObject(jsonPatchType, fields, ''),
    };
  }
  if (name !== objectType.name && !name.startsWith(`${objectType.name}.`)) return undefined;
  const type = structType(name);
  return { type, field: () => dynType, construct: (fields) => new FieldsObject(type, fields) };
};

const check = (value: CelValue, path: string, takesNull: boolean): void => {
  if (value instanceof CelObject) {
    if (value.type.name !== path) {
      const why = `unexpected type name "${value.type.name}", expected "${path}", which matches field name path`;
      throw new EvaluationError(`type mismatch: ${why} from root Object type`);
    }
    for (const field of value.fields()) {
      const set = value.get(field)!;
      if (set === null && !takesNull) {
        throw new EvaluationError(`error applying patch: ${path}.${field} is null; use a JSONPatch to remove a field`);
      }
      check(set, `${path}.${field}`, takesNull);
    }
  } else if (value instanceof CelList) {
    for (const element of value.values()) check(element, path, takesNull);
  } else if (value instanceof CelMap) {
    for (const key of value.keys()) check(value.find(key)!, path, takesNull);
  }
};

/** Converts an object from an expression to JSON. Each nested type name must match its field path. */
export const objectJson = (value: CelValue): unknown => {
  check(value, value instanceof CelObject ? objectType.name : '', false);
  return toJson(value);
};

/** Converts the `value` of a JSON patch. Unlike in `objectJson`, the top-level type may be e.g. `Object.spec`. */
const valueJson = (value: CelValue): unknown => {
  if (value instanceof CelObject) check(value, value.type.name, true);
  return toJson(value);
};

/** Converts a list of `JSONPatch{…}` values to JSON Patch operations. */
export const jsonPatchOf = (value: CelValue): Record<string, unknown>[] =>
  Array.from((value as CelList).values(), (operation) => {
    if (!(operation instanceof CelObject)) throw new EvaluationError('type mismatch: not a JSONPatch');
    const result: Record<string, unknown> = {};
    for (const field of operation.fields()) {
      const set = operation.get(field)!;
      if (field === 'from' && set === '') continue;
      result[field] = field === 'value' ? valueJson(set) : set;
    }
    return result;
  });

export const patchFunctions: Library = {
  functions: [
    [
      '`jsonpatch.escapeKey`(string): string',
      (text) => (text as string).replaceAll('~', '~0').replaceAll('/', '~1'),
      traversal(),
    ],
  ],
};
