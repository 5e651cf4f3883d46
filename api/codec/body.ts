/** Decodes request bodies of all media types. An invalid body causes a BadRequest with kube-apiserver's message. */
import { yamlText } from '../../base/text/yaml-text.ts';
import { withMarkedIntegers } from '../meta/large-integer.ts';
import { isObject } from '../../base/json-object.ts';
import { invalid } from '../meta/field-error.ts';
import { goQuote } from '../meta/go-text.ts';
import { QuantityError } from '../meta/quantity.ts';
import { newBadRequest, newInvalid, newUnsupportedMediaType, type StatusError } from '../meta/status.ts';
import { TimeError } from '../meta/time.ts';
import { apiVersionOf, gvkOfObject, parseGroupVersion, schemaOf, type GroupVersionKind } from '../schema/schema.ts';
import { JsonSyntaxError, scanJson } from './json-scanner.ts';
import { decodeEnvelope, decodeRaw, ProtobufError } from './protobuf.ts';
import { DecodeError, decodeStruct, goJsonType, strictErrorsMax } from './strict.ts';
import { parseYaml } from './yaml.ts';

/** `?fieldValidation=` controls how unknown and duplicate fields are handled. A server's default is Warn. */
export type FieldValidation = 'Ignore' | 'Warn' | 'Strict';

export type JsonObject = Record<string, unknown>;

export interface DecodedBody {
  /** the object with apiVersion and kind, normalized as in Go (see go-values.ts) and without unknown fields */
  object: JsonObject;
  /** messages for Warning headers: `unknown field "spec.foo"` */
  warnings: string[];
}

const schemeName = 'pkg/api/legacyscheme/scheme.go:30';
const utf8 = new TextDecoder('utf-8');

/** True for errors that decoders throw for invalid input. Any other error is a bug. */
const isInputError = (error: unknown): error is Error =>
  error instanceof DecodeError ||
  error instanceof QuantityError ||
  error instanceof TimeError ||
  error instanceof ProtobufError ||
  error instanceof JsonSyntaxError;

/** Decodes a body. Throws StatusError: 400 if it is not of the `expected` kind, 415 for an unsupported media type. */
export function decodeBody(
  bytes: Uint8Array,
  mediaType: string,
  expected: GroupVersionKind,
  validation: FieldValidation = 'Warn',
): DecodedBody {
  switch (mediaType) {
    case 'application/json':
    case 'application/yaml':
      return decodeText(bytes, mediaType, expected, validation);
    case 'application/vnd.kubernetes.protobuf':
      return { object: decodeProtobuf(bytes, expected), warnings: [] };
    default:
      throw newUnsupportedMediaType();
  }
}

interface ReadText {
  value: unknown;
  duplicates: ReadonlyMap<object, ReadonlySet<string>>;
  strictErrors: string[];
}

const readJson = (text: string): ReadText => ({ strictErrors: [], ...scanJson(text) });

const yamlErrorsHead = 'yaml: unmarshal errors:\n  ';

function readYaml(text: string): ReadText {
  const { value, duplicates } = parseYaml(text);
  const strictErrors = duplicates.length > 0 ? [yamlErrorsHead + duplicates.join('\n  ')] : [];
  return { value, duplicates: new Map(), strictErrors };
}

/** A parsed body with its kind and its duplicate keys. Duplicates are an error only with strict validation. */
export interface ReadBody extends ReadText {
  readonly gvk: GroupVersionKind;
  /** creates the error "the object provided is unrecognized", with `why` as its reason */
  unrecognized(why: string): StatusError;
}

/**
 * Reads JSON or YAML. Throws StatusError 400 if the body cannot be parsed, or if its kind or apiVersion is malformed.
 */
export function readBody(bytes: Uint8Array, mediaType: string, expected: GroupVersionKind): ReadBody {
  const text = mediaType === 'application/yaml' ? yamlText(bytes) : utf8.decode(bytes);
  const unrecognized = (why: string): StatusError =>
    newBadRequest(
      `the object provided is unrecognized (must be of type ${expected.kind}): ${why} (${summary(text, bytes)})`,
    );
  try {
    const input = mediaType === 'application/yaml' ? readYaml(text) : readJson(text);
    return { gvk: kindOf(input.value, expected), unrecognized, ...input };
  } catch (error) {
    if (!isInputError(error)) throw error;
    throw unrecognized(
      error.message.startsWith('yaml:')
        ? error.message
        : `couldn't get version/kind; json parse error: ${error.message}`,
    );
  }
}

const pathLengthMax = 1024;

/** Returns `duplicate field "spec.ports[0].name"` for each duplicate field, up to a limit. */
export function duplicateFields(root: unknown, duplicates: ReadonlyMap<object, ReadonlySet<string>>): string[] {
  const errors: string[] = [];
  const visit = (value: unknown, parent: string): void => {
    if (value === null || typeof value !== 'object') return;
    for (const [key, field] of Object.entries(value)) {
      if (errors.length === strictErrorsMax) return;
      const step = Array.isArray(value) ? `[${key}]` : parent === '' ? key : `.${key}`;
      const path = (parent + step).slice(0, pathLengthMax);
      if (duplicates.get(value)?.has(key)) errors.push(`duplicate field ${goQuote(path)}`);
      visit(field, path);
    }
  };
  if (duplicates.size > 0) visit(root, '');
  return errors;
}

/** Returns the warnings about unknown and duplicate fields. With Strict, it throws the error of `refuse` instead. */
export function fieldWarnings(
  strictErrors: readonly string[],
  validation: FieldValidation,
  refuse: (why: string) => StatusError,
): string[] {
  if (validation === 'Ignore' || strictErrors.length === 0) return [];
  if (validation === 'Strict') throw refuse(`strict decoding error: ${strictErrors.join(', ')}`);
  return strictErrors.flatMap((error) => error.replace(yamlErrorsHead, '').split('\n  '));
}

function decodeText(
  bytes: Uint8Array,
  mediaType: string,
  expected: GroupVersionKind,
  validation: FieldValidation,
): DecodedBody {
  const input = readBody(bytes, mediaType, expected);
  const { gvk } = input;
  const cannot = (why: string): StatusError => cannotHandle(gvk, expected, why);
  const schema = schemaOf(gvk);
  if (schema === undefined) throw cannot(notRegistered(gvk));
  let object: JsonObject;
  let strictErrors: string[];
  try {
    const decoded = decodeStruct(input.value, schema, input.duplicates);
    object = decoded.object;
    // Kubernetes converts YAML to JSON with sorted keys.
    if (mediaType === 'application/yaml') decoded.strictErrors.sort();
    strictErrors = [...input.strictErrors, ...decoded.strictErrors];
  } catch (error) {
    throw isInputError(error) ? cannot(error.message) : error;
  }
  checkExpected(gvk, expected);
  return { object: withKind(object, gvk), warnings: fieldWarnings(strictErrors, validation, cannot) };
}

/** Sets apiVersion and kind of an object that was just decoded. */
function withKind(object: JsonObject, gvk: GroupVersionKind): JsonObject {
  object['apiVersion'] = apiVersionOf(gvk);
  object['kind'] = gvk.kind;
  return object;
}

const notRegistered = (gvk: GroupVersionKind): string =>
  `no kind ${goQuote(gvk.kind)} is registered for version ${goQuote(apiVersionOf(gvk))} in scheme ${goQuote(schemeName)}`;

const cannotHandle = (gvk: GroupVersionKind, expected: GroupVersionKind, why: string): StatusError =>
  newBadRequest(`${gvk.kind} in version ${goQuote(gvk.version)} cannot be handled as a ${expected.kind}: ${why}`);

/** Returns the body's kind. If the body omits `apiVersion` or `kind`, the value comes from `expected`. */
function kindOf(value: unknown, expected: GroupVersionKind): GroupVersionKind {
  const found = value === null ? {} : value;
  if (!isObject(found)) {
    throw new DecodeError(
      `json: cannot unmarshal ${goJsonType(found)} into Go value of type struct { APIVersion string "json:\\"apiVersion,omitempty\\""; ` +
        'Kind string "json:\\"kind,omitempty\\"" }',
    );
  }
  const text = (key: string): string => {
    const own = Object.hasOwn(found, key) ? found[key] : '';
    if (own === null) return '';
    if (typeof own === 'string') return own;
    throw new DecodeError(`json: cannot unmarshal ${goJsonType(own)} into Go struct field .${key} of type string`);
  };
  const apiVersion = text('apiVersion');
  const kind = text('kind');
  if ((apiVersion.match(/\//g)?.length ?? 0) > 1) {
    throw new DecodeError(`unexpected GroupVersion string: ${apiVersion}`);
  }
  return completedKind(apiVersion, kind, expected);
}

function completedKind(apiVersion: string, ownKind: string, expected: GroupVersionKind): GroupVersionKind {
  const kind = ownKind === '' ? expected.kind : ownKind;
  // Kubernetes still accepts evictions in this version, which has the same fields as v1
  const isOldEviction = apiVersion === 'policy/v1beta1' && kind === 'Eviction' && expected.kind === kind;
  const { group, version } = apiVersion === '' || isOldEviction ? expected : parseGroupVersion(apiVersion);
  return { group, version, kind };
}

/** Throws if the body's kind or version is not the expected one, with a separate message for a wrong version. */
function checkExpected(gvk: GroupVersionKind, expected: GroupVersionKind): void {
  const schema = schemaOf(expected);
  // an apimachinery type, such as DeleteOptions, is accepted under every apiVersion in which it is registered
  const isAnywhere = schema?.name.startsWith('io.k8s.apimachinery.') && schemaOf(gvk) === schema;
  if (gvk.kind === expected.kind && (isAnywhere || apiVersionOf(gvk) === apiVersionOf(expected))) return;
  if (gvk.kind === expected.kind && gvk.group === expected.group) {
    throw newBadRequest(
      `the API version in the data (${apiVersionOf(gvk)}) does not match the expected API version (${apiVersionOf(expected)})`,
    );
  }
  const internal = expected.group === '' ? 'core' : (expected.group.split('.')[0] as string);
  const why = `converting (${gvk.version}.${gvk.kind}) to (${internal}.${expected.kind}): unknown conversion`;
  throw cannotHandle(gvk, expected, why);
}

/** Returns the start of the body: as text if it is JSON, otherwise in hex. */
function summary(text: string, bytes: Uint8Array): string {
  if (bytes.length === 0) return '<empty>';
  const start = text.slice(0, 30);
  if (text.startsWith('{')) return text.length > 30 ? `${start} ...` : start;
  const hex = Array.from(bytes.subarray(0, 30), (b) => b.toString(16).padStart(2, '0')).join('');
  return bytes.length > 30 ? `${hex} ...` : hex;
}

function decodeProtobuf(bytes: Uint8Array, expected: GroupVersionKind): JsonObject {
  let gvk = expected;
  try {
    const { apiVersion, kind, raw } = decodeEnvelope(bytes);
    gvk = completedKind(apiVersion, kind, expected);
    if (schemaOf(gvk) === undefined) throw new ProtobufError(notRegistered(gvk));
    const object = decodeRaw(raw, gvk);
    checkExpected(gvk, expected);
    return object;
  } catch (error) {
    throw isInputError(error) ? cannotHandle(gvk, expected, error.message) : error;
  }
}

export const invalidPatch = (patched: unknown, why: string): StatusError =>
  newInvalid({ group: '', kind: '' }, '', [invalid('patch', JSON.stringify(patched), why)]);

/**
 * Normalizes a patched object as decoding in Go would (see go-values.ts). Throws StatusError 422 if it is not a valid
 * `gvk` or, with Strict, if it has unknown fields.
 */
export function decodePatched(
  value: unknown,
  gvk: GroupVersionKind,
  validation: FieldValidation = 'Warn',
  refuse = (why: string): StatusError => invalidPatch(value, why),
): DecodedBody {
  const schema = schemaOf(gvk);
  if (schema === undefined) throw newBadRequest(notRegistered(gvk));
  try {
    const { object, strictErrors } = decodeStruct(value, schema);
    return { object: withKind(object, gvk), warnings: fieldWarnings(strictErrors.sort(), validation, refuse) };
  } catch (error) {
    throw isInputError(error) ? refuse(error.message) : error;
  }
}

/** Normalizes a parsed object as decoding in Go would. Throws DecodeError or similar for wrong types. */
export function normalizeObject(value: unknown, gvk: GroupVersionKind): JsonObject {
  const schema = schemaOf(gvk);
  if (schema === undefined) throw new DecodeError(notRegistered(gvk));
  return withKind(decodeStruct(value, schema).object, gvk);
}

/** Parses the JSON of a stored object. Integers above 2^53 stay exact in custom resources and embedded objects. */
export function parseObject(json: string): JsonObject {
  const marked = withMarkedIntegers(json);
  const object = JSON.parse(marked) as JsonObject & { apiVersion?: string; kind?: string };
  if (marked === json) return object;
  const gvk = gvkOfObject(object);
  return schemaOf(gvk) === undefined ? object : normalizeObject(object, gvk);
}
