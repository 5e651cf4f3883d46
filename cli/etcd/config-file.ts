import { readFileSync } from 'node:fs';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { isObject } from '../../base/json-object.ts';
import { readYamlFile } from '../../api/codec/yaml.ts';
import { yamlText } from '../../base/text/yaml-text.ts';
import { UserError } from '../../base/user-error.ts';
import type { GivenFlag } from './go-flags.ts';

/** Maps each key of the file's TLS sections to its flag. `*` becomes 'peer-' in the peer section, and '' otherwise. */
const securityKeys: Readonly<Record<string, string>> = {
  'cert-file': '*cert-file',
  'key-file': '*key-file',
  'client-cert-file': '*client-cert-file',
  'client-key-file': '*client-key-file',
  'client-cert-auth': '*client-cert-auth',
  'trusted-ca-file': '*trusted-ca-file',
  'auto-tls': '*auto-tls',
  'allowed-cn': '*cert-allowed-cn',
  'allowed-hostname': '*cert-allowed-hostname',
  'skip-client-san-verification': '*skip-client-san-verification',
};
/** Exceptions to `securityKeys`: these flags of the client section begin with `client-`. */
const clientNames: Readonly<Record<string, string>> = {
  'cert-allowed-hostname': 'client-cert-allowed-hostname',
  'cert-allowed-cn': 'client-cert-allowed-cn',
};

type Naming = (key: string) => string | undefined;
const security =
  (prefix: '' | 'peer-'): Naming =>
  (key) => {
    const flag = Object.hasOwn(securityKeys, key) ? securityKeys[key]!.replace('*', prefix) : undefined;
    return flag === undefined ? undefined : (clientNames[flag] ?? flag);
  };
const under =
  (prefix: string): Naming =>
  (key) =>
    `${prefix}${key}`;
const sections: Readonly<Record<string, Naming>> = {
  'client-transport-security': security(''),
  'peer-transport-security': security('peer-'),
  'socket-options': under('socket-'),
  'discovery-config': under('discovery-'),
};

/** Returns a value as text, or undefined if it is empty. As in etcd, a number for a duration means nanoseconds. */
function textOf(key: string, value: unknown, type: string | undefined): string | undefined {
  if (value === null || value === undefined) return undefined;
  if (Array.isArray(value)) return value.map((item) => textOf(key, item, 'text') ?? '').join(',');
  if (typeof value === 'number' && type === 'duration') return `${value}ns`;
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return String(value);
  throw new UserError(`${key}: a single value or a list is expected`);
}

/**
 * Converts etcd's configuration file to flags. Top-level keys are flag names; sections, such as for TLS, are flattened.
 * Throws a UserError that names the file and the key. Unlike etcd, it also refuses unknown keys.
 */
export function readConfigFile(path: string, typeOf: (name: string) => string | undefined): GivenFlag[] {
  const content = withErrorPrefix(`--config-file ${path}`, () => readYamlFile(yamlText(readFileSync(path))));
  if (content === null) return [];
  if (!isObject(content)) throw new UserError(`--config-file ${path}: keys with values are expected`);
  const given: GivenFlag[] = [];
  const add = (key: string, name: string | undefined, value: unknown): void => {
    const type = name === undefined ? undefined : typeOf(name);
    if (name === undefined || type === undefined) throw new UserError(`--config-file ${path}: unknown key ${key}`);
    const text = textOf(`--config-file ${path}: ${key}`, value, type);
    // '' means "not set", as in etcd's sample file. Only string flags keep '' as their value
    if (text !== undefined && (text !== '' || type === 'text')) given.push({ name, text });
  };
  for (const [key, value] of Object.entries(content)) {
    const naming = Object.hasOwn(sections, key) ? sections[key] : undefined;
    if (naming === undefined) add(key, key, value);
    else if (isObject(value))
      for (const [inner, each] of Object.entries(value)) add(`${key}.${inner}`, naming(inner), each);
    else if (value !== null) throw new UserError(`--config-file ${path}: invalid ${key}`);
  }
  return given;
}
