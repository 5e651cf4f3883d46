/** Turns the Go types of Kubernetes' API modules into the entries ("facts") of api/data/kubernetes-types.json. */
import { type GoField, type GoFile, type GoType } from './go-declarations.ts';

export interface FieldFact {
  type: string;
  proto?: number;
  /** the name in protobuf, if it differs from the JSON name */
  protoName?: string;
  [fact: string]: boolean | number | string | string[] | undefined;
}
export interface TypeFact {
  kind: 'object' | 'alias';
  of?: string;
  enum?: boolean;
  values?: string[];
  fields?: Record<string, FieldFact>;
  inline?: { proto: number | null; type: string }[];
  markers?: string[];
}

const builtin = /^(?:string|bool|u?int(?:8|16|32|64)?|float(?:32|64)|byte|any|interface\{\}|error)$/;

/** k8s.io/api/core/v1 → io.k8s.api.core.v1 */
export const modelPackage = (path: string): string => path.replace(/^k8s\.io\//, 'io.k8s.').replaceAll('/', '.');

/** `[]*Volume` in package core/v1 → `[]io.k8s.api.core.v1.Volume` */
function fullType(type: string, home: string, { imports }: GoFile): string {
  if (type === '[]byte' || builtin.test(type)) return type;
  if (type.startsWith('*')) return fullType(type.slice(1), home, { imports } as GoFile);
  if (type.startsWith('[]')) return `[]${fullType(type.slice(2), home, { imports } as GoFile)}`;
  const map = /^map\[[\w.]+\](.+)$/.exec(type);
  if (map !== null) return `map:${fullType(map[1] as string, home, { imports } as GoFile)}`;
  const [prefix = '', name] = type.split('.');
  return name === undefined ? `${home}.${prefix}` : `${modelPackage(imports.get(prefix) ?? prefix)}.${name}`;
}

/** Go comment markers (`+listType=map`) whose value is copied into the fact of the same name. */
const valueMarkers = ['listType', 'mapType', 'structType', 'default', 'featureGate'];

function markerFacts(markers: readonly string[]): Partial<FieldFact> {
  const facts: Partial<FieldFact> = {};
  for (const marker of markers) {
    const [name = '', value] = marker.split(/=(.*)/s);
    if (name === 'optional' || name === 'required') facts[name] = true;
    else if (name === 'listMapKey') facts['listMapKeys'] = [...((facts['listMapKeys'] as string[]) ?? []), value ?? ''];
    else if (value !== undefined && valueMarkers.includes(name)) facts[name] = value;
  }
  return facts;
}

function fieldFact(field: GoField, json: readonly string[], home: string, file: GoFile): FieldFact {
  const proto = field.tags.get('protobuf')?.split(',') ?? [];
  const protoName = proto.find((part) => part.startsWith('name='))?.slice('name='.length);
  const facts: FieldFact = { type: fullType(field.type, home, file), ...markerFacts(field.markers) };
  if (field.type.startsWith('*')) facts['pointer'] = true;
  for (const option of ['omitempty', 'omitzero']) if (json.includes(option)) facts[option] = true;
  for (const key of ['patchStrategy', 'patchMergeKey']) {
    const value = field.tags.get(key);
    if (value !== undefined) facts[key] = value;
  }
  if (proto[1] !== undefined) facts.proto = Number(proto[1]);
  if (protoName !== undefined && protoName !== json[0]) facts.protoName = protoName;
  return facts;
}

function objectFact(type: GoType, home: string, file: GoFile): TypeFact {
  const fields: Record<string, FieldFact> = {};
  const inline: { proto: number | null; type: string }[] = [];
  for (const field of type.fields ?? []) {
    const json = (field.tags.get('json') ?? '').split(',');
    if (json[0] === '-') continue;
    if (json.includes('inline') || (field.name === '' && json[0] === '')) {
      const proto = field.tags.get('protobuf')?.split(',')[1];
      inline.push({ proto: proto === undefined ? null : Number(proto), type: fullType(field.type, home, file) });
    } else if (/^[A-Z]/.test(field.name || (field.type.split('.').at(-1) ?? ''))) {
      fields[json[0] || field.name] = fieldFact(field, json, home, file);
    }
  }
  const markers = type.markers.filter((marker) => marker.startsWith('structType='));
  return {
    fields,
    ...(inline.length > 0 ? { inline } : {}),
    kind: 'object',
    ...(markers.length > 0 ? { markers } : {}),
  };
}

/** The exported types of a package, by their full names. */
export function packageFacts(path: string, files: readonly GoFile[]): Record<string, TypeFact> {
  const home = modelPackage(path);
  const constants = files.flatMap((file) => file.constants);
  const facts: Record<string, TypeFact> = {};
  for (const file of files) {
    for (const type of file.types.filter(({ name }) => /^[A-Z]/.test(name))) {
      const values = constants.filter((constant) => constant.type === type.name).map(({ value }) => value);
      facts[`${home}.${type.name}`] =
        type.of === undefined
          ? objectFact(type, home, file)
          : {
              ...(type.markers.includes('enum') ? { enum: true } : {}),
              kind: 'alias',
              of: fullType(type.of, home, file),
              ...(values.length > 0 ? { values } : {}),
            };
    }
  }
  return facts;
}
