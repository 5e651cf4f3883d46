/** Reads an EncryptionConfiguration (apiserver.config.k8s.io/v1). Errors have Kubernetes' messages. */
import { expectKind } from '../../../api/codec/expect-kind.ts';
import { decodeShape, type Decoded } from '../../../base/json-shape.ts';
import { encryptionShape } from '../../../api/meta/configuration-shapes.ts';
import { aggregateText, invalid, required, type FieldError } from '../../../api/meta/field-error.ts';
import { resources } from '../../../api/schema/resources.ts';
import { aesCbc, aesGcm, identity, secretbox, type ValueCipher } from './value-ciphers.ts';
import { ValueTransformer, type Provider } from './value-transformer.ts';

type Rule = Decoded<(typeof encryptionShape.resources)['[]']>;
type GivenProvider = NonNullable<Rule['providers']>[number];

export interface GroupResource {
  readonly group: string;
  readonly resource: string;
}

interface KeyedKind {
  readonly prefix: string;
  readonly sizes: readonly number[];
  readonly noKey: string;
  readonly cipher: (key: Uint8Array) => ValueCipher;
}

const noAesKey = 'no matching key was found for the provided AES transformer';
const keyedKinds = {
  aesgcm: { prefix: 'k8s:enc:aesgcm:v1:', sizes: [16, 24, 32], noKey: noAesKey, cipher: aesGcm },
  aescbc: { prefix: 'k8s:enc:aescbc:v1:', sizes: [16, 24, 32], noKey: noAesKey, cipher: aesCbc },
  secretbox: {
    prefix: 'k8s:enc:secretbox:v1:',
    sizes: [32],
    noKey: 'no matching key was found for the provided Secretbox transformer',
    cipher: secretbox,
  },
} satisfies Record<string, KeyedKind>;
const keyedNames = ['aesgcm', 'aescbc', 'secretbox'] as const;
const kindNames = [...keyedNames, 'identity', 'kms'] as const;

const atLeastOne = (what: string): string => `at least one ${what} is required`;

/** `secrets` → '', secrets; `*.apps` → apps, *; `*.` → '', * */
function groupResource(text: string): GroupResource {
  const dot = text.indexOf('.');
  return dot < 0 ? { group: '', resource: text } : { group: text.slice(dot + 1), resource: text.slice(0, dot) };
}

function nameProblem(name: string): string | undefined {
  const { group, resource } = groupResource(name);
  if (/[A-Z]/.test(name)) return 'resource name should not contain capital letters';
  if (name === '*') return "use '*.' to encrypt all the resources from core API group or *.* to encrypt all resources";
  if (['apiserveripinfo', 'serviceipallocations', 'servicenodeportallocations'].includes(name)) {
    return 'resources which do not have REST API/s cannot be encrypted';
  }
  if (group === 'events.k8s.io') {
    return "'*.events.k8s.io' objects are stored using the 'events' API group in etcd. Use 'events' instead in the config file";
  }
  if (group === 'extensions') return "'extensions' group has been removed and cannot be used for encryption";
  if (group === '*' && resource !== '*') return 'encrypting the same resource across groups is not supported';
  return undefined;
}

/** True if the resource is not built in, and no CRD can add it: the group of a CRD must contain a dot. */
function matchesNothing({ group, resource }: GroupResource): boolean {
  if (group === '*' || group.includes('.')) return false;
  return !resources.some((each) => each.group === group && (resource === '*' || each.resource === resource));
}

function overlapErrors(names: readonly string[], at: string): FieldError[] {
  const errors: FieldError[] = [];
  if (new Set(names).size < names.length) {
    errors.push(invalid(at, names, 'the same resource cannot be specified multiple times'));
  }
  const parsed = names.map(groupResource);
  const overlaps = parsed.some(({ group, resource }, i) =>
    parsed.some((other, j) => {
      if (i === j || names[i] === names[j]) return false;
      return names[i] === '*.*' || (group === other.group && (resource === '*' || other.resource === '*'));
    }),
  );
  if (overlaps) {
    errors.push(
      invalid(
        at,
        names,
        "using overlapping resources such as 'secrets' and '*.' in the same resource list is not allowed as they will be masked",
      ),
    );
  }
  return errors;
}

/** Decodes base64 as strictly as Go: padding is required, and only line breaks are ignored. Undefined if invalid. */
function secretBytes(text: string): Uint8Array | undefined {
  const joined = text.replace(/[\r\n]/g, '');
  const isValid = joined.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(joined);
  return isValid ? Buffer.from(joined, 'base64') : undefined;
}

function keyErrors({ name = '', secret = '' }, at: string, sizes: readonly number[]): FieldError[] {
  const errors: FieldError[] = [];
  if (name === '') errors.push(required(`${at}.name`, 'name is a mandatory field for a key'));
  if (secret === '') {
    errors.push(required(`${at}.secret`, 'secret is a mandatory field for a key'));
    return errors;
  }
  const bytes = secretBytes(secret);
  if (bytes === undefined) errors.push(invalid(`${at}.secret`, 'REDACTED', 'secrets must be base64 encoded'));
  else if (!sizes.includes(bytes.length)) {
    const detail = `secret is not of the expected length, got ${bytes.length}, expected one of [${sizes.join(' ')}]`;
    errors.push(invalid(`${at}.secret`, 'REDACTED', detail));
  }
  return errors;
}

function providerErrors(provider: GivenProvider, at: string): FieldError[] {
  const found = kindNames.filter((name) => provider[name] !== undefined);
  const [kind] = found;
  if (kind === undefined) {
    const detail = 'provider does not contain any of the expected providers: KMS, AESGCM, AESCBC, Secretbox, Identity';
    return [invalid(at, found, detail)];
  }
  if (found.length > 1) {
    const detail = 'more than one provider specified in a single element, should split into different list elements';
    return [invalid(at, found, detail)];
  }
  if (kind === 'kms') return [invalid(`${at}.kms`, 'kms', 'key management services are not supported by Kuorum')];
  if (kind === 'identity') return [];
  const path = `${at}.${kind}.keys`;
  const keys = provider[kind]?.keys ?? [];
  if (keys.length === 0) return [required(path, atLeastOne('keys'))];
  return keys.flatMap((key, i) => keyErrors(key, `${path}[${i}]`, keyedKinds[kind].sizes));
}

function ruleErrors({ resources: names = [], providers: list = [] }: Rule, at: string): FieldError[] {
  const errors: FieldError[] = [];
  const resourcesAt = `${at}.resources`;
  const providersAt = `${at}.providers`;
  if (names.length === 0) errors.push(required(resourcesAt, atLeastOne(resourcesAt)));
  errors.push(...overlapErrors(names, resourcesAt));
  for (const [i, name] of names.entries()) {
    const problem = nameProblem(name);
    if (problem !== undefined) errors.push(invalid(`${resourcesAt}[${i}]`, name, problem));
  }
  if (list.length === 0) errors.push(required(providersAt, atLeastOne(providersAt)));
  errors.push(...list.flatMap((provider, i) => providerErrors(provider, `${providersAt}[${i}]`)));
  return errors;
}

const plain: Provider = { prefix: '', keys: [{ name: '', cipher: identity }], noKey: '' };

/** Creates a provider from a valid configuration. */
function providerOf(provider: GivenProvider): Provider {
  const kind = keyedNames.find((name) => provider[name] !== undefined);
  if (kind === undefined) return plain;
  const keyed = keyedKinds[kind];
  const keys = provider[kind]?.keys ?? [];
  return {
    prefix: keyed.prefix,
    noKey: keyed.noKey,
    keys: keys.map(({ name = '', secret = '' }) => ({ name, cipher: keyed.cipher(Buffer.from(secret, 'base64')) })),
  };
}

/** Transformers, keyed by the resources that they apply to: `secrets.`, `deployments.apps`, `*.apps`, `*.`, `*.*`. */
export type Transformers = ReadonlyMap<string, ValueTransformer>;

const keyOf = ({ group, resource }: GroupResource): string => `${resource}.${group}`;

/** Returns the transformer of the most specific rule that matches the resource; undefined if no rule matches. */
export const transformerFor = (transformers: Transformers, resource: GroupResource): ValueTransformer | undefined =>
  transformers.get(keyOf(resource)) ?? transformers.get(`*.${resource.group}`) ?? transformers.get('*.*');

/**
 * Returns the transformers of a parsed configuration. If it is invalid, throws an Error with the field path and the
 * reason, but never with secrets.
 */
export function readEncryptionConfiguration(
  document: unknown,
  warn?: (field: string, why: string) => void,
): Transformers {
  const { apiVersion = '', kind = '', resources: rules = [] } = decodeShape(document, encryptionShape);
  const isLegacy = apiVersion === 'v1' && kind === 'EncryptionConfig';
  if (!isLegacy) expectKind({ apiVersion, kind }, 'EncryptionConfiguration', ['apiserver.config.k8s.io/v1']);
  const errors =
    rules.length === 0
      ? [required('resources', atLeastOne('resources'))]
      : rules.flatMap((rule, i) => ruleErrors(rule, `resources[${i}]`));
  if (errors.length > 0) throw new Error(aggregateText(errors));
  const providers = new Map<string, Provider[]>();
  for (const [i, rule] of (rules as Required<Rule>[]).entries()) {
    for (const [j, name] of rule.resources.entries()) {
      const parsed = groupResource(name);
      if (matchesNothing(parsed)) {
        warn?.(
          `resources[${i}].resources[${j}]`,
          `there is no resource "${name}" to encrypt (use names such as secrets or deployments.apps)`,
        );
      }
      for (const wide of [`*.${parsed.group}`, '*.*']) {
        if (providers.has(wide)) throw new Error(`resource "${name}" is masked by earlier rule "${wide}"`);
      }
      const key = keyOf(parsed);
      providers.set(key, [...(providers.get(key) ?? []), ...rule.providers.map(providerOf)]);
    }
  }
  return new Map([...providers].map(([key, list]) => [key, new ValueTransformer(list)]));
}
