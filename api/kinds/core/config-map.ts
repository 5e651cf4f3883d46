import { age, nameOf } from '../../columns/cell-text.ts';
import { base64Length } from '../../meta/base64.ts';
import { invalid, tooLong, type FieldError } from '../../meta/field-error.ts';
import { byteLength, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { ConfigMap } from '../../types/core-v1.ts';
import { kind } from '../kind.ts';
import { dataBytesMax, has, total, validateFrozen, validateKeys } from './config-data.ts';

const count = (map: object | undefined): number => Object.keys(map ?? {}).length;

function validateConfigMap(config: ConfigMap): FieldError[] {
  const errors = [
    ...validateObjectMeta(config.metadata, true, nameIsDnsSubdomain),
    ...validateKeys(config.data, 'data'),
    ...validateKeys(config.binaryData, 'binaryData'),
  ];
  for (const key of Object.keys(config.data ?? {})) {
    if (has(config.binaryData, key))
      errors.push(invalid(`data[${key}]`, key, 'duplicate of key present in binaryData'));
  }
  if (total(config.data, byteLength) + total(config.binaryData, base64Length) > dataBytesMax) {
    errors.push(tooLong('[]', dataBytesMax));
  }
  return errors;
}

const validateConfigMapUpdate = (config: ConfigMap, old: ConfigMap): FieldError[] => [
  ...validateFrozen(config, old, ['data', 'binaryData']),
  ...validateConfigMap(config).filter((error) => !error.field.startsWith('metadata.')),
];

export const configMap = kind<ConfigMap>({
  group: '',
  version: 'v1',
  plural: 'configmaps',
  validate: validateConfigMap,
  validateUpdate: validateConfigMapUpdate,
  columns: {
    cells: (object, nowMs) => [nameOf(object), count(object.data) + count(object.binaryData), age(object, nowMs)],
    texts: { Data: ['core.v1.ConfigMap', 'data'] },
  },
});
