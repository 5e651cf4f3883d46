import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../base/json-object.ts';
import { JsonSyntaxError } from '../../../api/codec/json-scanner.ts';
import { readYamlFile } from '../../../api/codec/yaml.ts';
import { checkSettings } from './check-settings.ts';
import { ConfigurationError, type Field } from './field-kinds.ts';
import {
  defaultSettings,
  fields,
  unsupported,
  valuesWithoutEffect,
  withoutEffect,
  type KubeletSettings,
} from './fields.ts';

export interface ReadConfiguration {
  /** the settings of the file, and defaults for all others */
  readonly settings: KubeletSettings;
  /** the names of the fields in the file */
  readonly given: ReadonlySet<string>;
  /** the names of the fields in the file that have no effect in this kubelet */
  readonly ignored: readonly string[];
}

type Values = Readonly<Record<string, unknown>>;
const apiVersion = 'kubelet.config.k8s.io/v1beta1';
const kind = 'KubeletConfiguration';

/** True for Go's zero values except `false`. They count as unset, because kubeadm writes them for unset fields. */
const isEmpty = (value: unknown): boolean =>
  value === null ||
  value === '' ||
  value === 0 ||
  value === '0s' ||
  (Array.isArray(value) && value.length === 0) ||
  (isObject(value) && Object.values(value).every(isEmpty));

/** Kubernetes replaces a 0 in these fields with the default. */
const unsetIfZero: ReadonlySet<string> = new Set(['port', 'maxPods']);

const names = Object.keys(fields);
const hasFieldsBelow = (path: string): boolean => names.some((name) => name.startsWith(`${path}.`));

/** Yields the fields with their full names, such as `authentication.webhook.enabled`. */
function* fieldsIn(values: Values, prefix = ''): Generator<[name: string, value: unknown]> {
  for (const [key, value] of Object.entries(values)) {
    const name = `${prefix}${key}`;
    if (hasFieldsBelow(name) && isObject(value)) yield* fieldsIn(value, `${name}.`);
    else if (!hasFieldsBelow(name) || !isEmpty(value)) yield [name, value];
  }
}

function documentIn(source: string): Values {
  try {
    const value = readYamlFile(source);
    if (!isObject(value)) throw new ConfigurationError('the file holds no KubeletConfiguration');
    return value;
  } catch (error) {
    if (error instanceof JsonSyntaxError) throw new ConfigurationError(error.message, { cause: error });
    throw error;
  }
}

/** Parses the contents of the --config file. If a field is unusable, throws a ConfigurationError that names it. */
export function readConfiguration(source: string): ReadConfiguration {
  const { apiVersion: version, kind: ownKind, ...values } = documentIn(source);
  if (version !== apiVersion || ownKind !== kind) {
    throw new ConfigurationError(
      `apiVersion and kind must be ${apiVersion} and ${kind}, not ${JSON.stringify(version)} and ${JSON.stringify(ownKind)}`,
    );
  }
  const settings: Record<string, unknown> = { ...defaultSettings };
  const given = new Set<string>();
  const ignored: string[] = [];
  for (const [name, value] of fieldsIn(values)) {
    const field = Object.hasOwn(fields, name) ? (fields as Record<string, unknown>)[name] : undefined;
    if (field !== undefined) {
      if (value === null || value === '' || (value === 0 && unsetIfZero.has(name))) continue;
      settings[name] = (field as Field<unknown>).read(name, value, ignored);
      given.add(name);
    } else if (valuesWithoutEffect.get(name) === value) ignored.push(name);
    else if (withoutEffect.has(name)) {
      if (!isEmpty(value)) ignored.push(name);
    } else if (!unsupported.has(name)) throw new ConfigurationError(`unknown field "${name}"`);
    else if (!isEmpty(value) && !isDeepStrictEqual(value, unsupported.get(name))) {
      throw new ConfigurationError(`${name} is not supported by this kubelet; leave it out`);
    }
  }
  const read = settings as unknown as KubeletSettings;
  checkSettings(read);
  return { settings: read, given, ignored };
}

/** Returns the settings for GET /configz, as nested objects and with durations in Go's format. */
export function shownSettings(settings: KubeletSettings): Record<string, unknown> {
  const shown: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(fields)) {
    const path = name.split('.');
    const last = path.pop() ?? '';
    let target = shown;
    for (const part of path) target = (target[part] ??= {}) as Record<string, unknown>;
    target[last] = (field as Field<unknown>).show(settings[name as keyof KubeletSettings]);
  }
  return shown;
}
