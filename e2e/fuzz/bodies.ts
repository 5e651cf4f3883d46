import { stringify } from 'yaml';
import { encodeObject } from '../../api/codec/protobuf.ts';
import { parseGroupVersion } from '../../api/schema/schema.ts';
import type { Random } from '../../base/random.ts';
import { pick, protoKey } from './hostile-values.ts';

export interface Body {
  readonly contentType: string;
  readonly bytes: Buffer;
}

type Json = Record<string, unknown>;

const yamlBomb = `a: &a [x,x,x,x,x,x,x,x,x]
${Array.from('bcdefghij', (name, i) => `${name}: &${name} [${Array(9).fill(`*${'abcdefghij'[i]}`).join(',')}]`).join('\n')}
`;
const yamlTexts: readonly string[] = [
  yamlBomb,
  'a: &a {b: *a}\n',
  '&a [*a]\n',
  'x: !!js/function "function(){}"\n',
  'x: !!binary "//"\n',
  '<<: {a: 1}\n',
  '--- \n{}\n---\n{}\n',
  '? [a]\n: b\n',
  `${'['.repeat(20_000)}\n`,
  `${'- '.repeat(3_000)}x\n`,
  'metadata:\n\tname: x\n',
  '\ufeffkind: ConfigMap\n',
];

/** Writes YAML. Objects that are too deep for the writer become JSON, which is valid YAML, too. */
function toYaml(value: unknown): string {
  try {
    return stringify(value);
  } catch {
    return JSON.stringify(value);
  }
}

const toJson = (value: unknown): string => (JSON.stringify(value) ?? '').replaceAll(protoKey, '__proto__');

function corrupt(random: Random, bytes: Buffer): Buffer {
  const at = random.below(bytes.length + 1);
  switch (random.below(6)) {
    case 0:
      return bytes.subarray(0, at);
    case 1:
      return Buffer.concat([bytes.subarray(0, at), Buffer.from([0xff, 0xfe, 0xc0, 0x80]), bytes.subarray(at)]);
    case 2:
      return Buffer.concat([bytes.subarray(0, at), bytes.subarray(random.below(bytes.length + 1))]);
    case 3:
      return Buffer.concat([bytes, bytes]);
    default: {
      const copy = Buffer.from(bytes);
      for (let i = 0; i <= random.below(4); i++) copy[random.below(Math.max(1, copy.length))] = random.below(256);
      return copy;
    }
  }
}

function toProtobuf(object: Json): Buffer | undefined {
  try {
    const gvk = { ...parseGroupVersion(String(object['apiVersion'])), kind: String(object['kind']) };
    return Buffer.from(encodeObject(object, gvk));
  } catch {
    return undefined; // the corrupt object cannot be encoded as protobuf
  }
}

/** Encodes the object in a random format. Now and then it returns a corrupt or malicious body. */
export function bodyOf(random: Random, object: Json): Body {
  const json: Body = { contentType: 'application/json', bytes: Buffer.from(toJson(object)) };
  let body = json;
  const form = random.below(10);
  if (form < 2) {
    const bytes = toProtobuf(object);
    if (bytes !== undefined) body = { contentType: 'application/vnd.kubernetes.protobuf', bytes };
  } else if (form === 2) {
    const text = random.below(3) === 0 ? pick(random, yamlTexts) : toYaml(object).replaceAll(protoKey, '__proto__');
    body = { contentType: 'application/yaml', bytes: Buffer.from(text) };
  }
  return random.below(8) === 0 ? { ...body, bytes: corrupt(random, body.bytes) } : body;
}

const pointer = (random: Random, object: unknown): string => {
  let path = '';
  let at = object;
  while (typeof at === 'object' && at !== null && random.below(4) !== 0) {
    const key = pick(random, [...Object.keys(at), '-', protoKey, 'constructor', '99999999', '01']);
    path += `/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`;
    at = Object.hasOwn(at, key) ? (at as Json)[key] : undefined;
  }
  return path;
};

const operations = ['add', 'remove', 'replace', 'move', 'copy', 'test', 'bogus'] as const;

/** Returns a patch of a random type that turns `object` into something similar to `changed`. */
export function patchOf(random: Random, object: Json, changed: Json): Body {
  const type = pick(random, ['json-patch+json', 'merge-patch+json', 'strategic-merge-patch+json', 'apply-patch+yaml']);
  let value: unknown = changed;
  if (type === 'json-patch+json') {
    value = Array.from({ length: 1 + random.below(4) }, () => ({
      op: pick(random, operations),
      path: pointer(random, object),
      from: pointer(random, object),
      value: pick(random, Object.values(changed)),
    }));
  } else if (type === 'strategic-merge-patch+json' && random.below(3) === 0) {
    const directive = pick(random, [
      '$patch',
      '$retainKeys',
      '$setElementOrder/containers',
      '$deleteFromPrimitiveList/x',
    ]);
    value = {
      ...changed,
      spec: { ...(changed['spec'] as Json), [directive]: pick(random, ['delete', 'replace', ['x'], 7]) },
    };
  }
  const bytes = Buffer.from(toJson(value));
  return { contentType: `application/${type}`, bytes: random.below(10) === 0 ? corrupt(random, bytes) : bytes };
}
