import { JsonSyntaxError, parseJson } from '../../codec/json-scanner.ts';
import { goJsonType } from '../../codec/strict.ts';
import { age, nameOf } from '../../columns/cell-text.ts';
import { base64Length, base64ToBytes, utf8ToBase64 } from '../../meta/base64.ts';
import { setOwn } from '../../meta/clone.ts';
import { invalid, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { fieldPaths, metadataLabels } from '../../meta/fields.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { Secret } from '../../types/core-v1.ts';
import { kind } from '../kind.ts';
import { dataBytesMax, has, total, validateFrozen, validateKeys } from './config-data.ts';

const count = (map: object | undefined): number => Object.keys(map ?? {}).length;

const utf8 = new TextDecoder();

function validateJsonKey(secret: Secret, key: string): FieldError[] {
  if (!has(secret.data, key)) return [required(`data[${key}]`)];
  try {
    const value: unknown = parseJson(utf8.decode(base64ToBytes(secret.data?.[key] ?? '')));
    if (typeof value === 'object' && !Array.isArray(value)) return []; // Go accepts null, too
    const why = `json: cannot unmarshal ${goJsonType(value)} into Go value of type map[string]interface {}`;
    return [invalid(`data[${key}]`, '<secret contents redacted>', why)];
  } catch (error) {
    const why = error instanceof JsonSyntaxError ? error.message : 'invalid JSON';
    return [invalid(`data[${key}]`, '<secret contents redacted>', why)];
  }
}

const needsKeys = (secret: Secret, ...keys: string[]): FieldError[] =>
  keys.filter((key) => !has(secret.data, key)).map((key) => required(`data[${key}]`));

/** For each type of Secret, a check of the keys or annotations that it requires. */
const secretTypes: Record<string, (secret: Secret) => FieldError[]> = {
  'kubernetes.io/service-account-token': (secret) => {
    const key = 'kubernetes.io/service-account.name';
    return secret.metadata?.annotations?.[key] ? [] : [required(`metadata.annotations[${key}]`)];
  },
  'kubernetes.io/dockercfg': (secret) => validateJsonKey(secret, '.dockercfg'),
  'kubernetes.io/dockerconfigjson': (secret) => validateJsonKey(secret, '.dockerconfigjson'),
  'kubernetes.io/basic-auth': (secret) =>
    has(secret.data, 'username') || has(secret.data, 'password') ? [] : needsKeys(secret, 'username', 'password'),
  'kubernetes.io/ssh-auth': (secret) => (secret.data?.['ssh-privatekey'] ? [] : [required('data[ssh-privatekey]')]),
  'kubernetes.io/tls': (secret) => needsKeys(secret, 'tls.crt', 'tls.key'),
};

function validateSecret(secret: Secret): FieldError[] {
  const type = secret.type ?? '';
  return [
    ...validateObjectMeta(secret.metadata, true, nameIsDnsSubdomain),
    ...validateKeys(secret.data, 'data'),
    ...(total(secret.data, base64Length) > dataBytesMax ? [tooLong('data', dataBytesMax)] : []),
    ...(Object.hasOwn(secretTypes, type) ? (secretTypes[type]?.(secret) ?? []) : []),
  ];
}

const validateSecretUpdate = (secret: Secret, old: Secret): FieldError[] => [
  ...validateImmutable(secret.type, old.type, 'type'),
  ...validateFrozen(secret, old, ['data']),
  ...validateSecret(secret).filter((error) => !/^metadata\.(?!annotations\[)/.test(error.field)),
];

/** Moves `stringData`, which is write-only, into `data`. Its values overwrite those of the same keys in `data`. */
function secretDefaults(secret: Secret): void {
  secret.type ||= 'Opaque';
  const { stringData } = secret;
  if (stringData === undefined) return;
  delete secret.stringData;
  const data: Record<string, string> = { ...secret.data };
  for (const key of Object.keys(stringData)) setOwn(data, key, utf8ToBase64(stringData[key] as string));
  secret.data = data;
}

export const secret = kind<Secret>({
  group: '',
  version: 'v1',
  plural: 'secrets',
  validate: validateSecret,
  validateUpdate: validateSecretUpdate,
  defaults: secretDefaults,
  columns: {
    cells: (object, nowMs) => [nameOf(object), object.type ?? '', count(object.data), age(object, nowMs)],
    texts: { Type: ['core.v1.Secret', 'type'], Data: ['core.v1.Secret', 'data'] },
  },
  fieldLabels: { ...metadataLabels, ...fieldPaths('type') },
});
