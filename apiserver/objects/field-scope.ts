/** The facts about a resource that server-side apply needs. */
import type { FieldScope } from '../../api/apply/field-manager.ts';
import { setOf, type FieldSet } from '../../api/apply/field-set.ts';
import { tableSchemaOf } from '../../api/apply/table-schema.ts';
import { normalizeObject } from '../../api/codec/body.ts';
import { applyDefaults } from '../../api/kinds/apply-defaults.ts';
import { clone } from '../../api/meta/clone.ts';
import { apiVersionOf, type GroupVersionKind } from '../../api/schema/schema.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { siblingsOf } from '../registry/registry.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { gvkOf } from '../registry/resource-names.ts';
import { fillDefaults } from './object-preparation.ts';

const normal = (object: KubeObject, gvk: GroupVersionKind): KubeObject => normalizeObject(object, gvk);

function siblingIn(entry: ResourceEntry, apiVersion: string): ResourceEntry | undefined {
  if (apiVersion === apiVersionOf(entry.info)) return entry;
  // a version of another group counts as unknown, so a write drops its managedFields entries, as in kube-apiserver
  const { group } = entry.info;
  return siblingsOf(entry).find(({ info }) => info.group === group && apiVersionOf(info) === apiVersion);
}

function converted(entry: ResourceEntry, object: KubeObject, apiVersion: string): KubeObject {
  if (object.apiVersion === apiVersion) return object;
  if (entry.custom) return { ...object, apiVersion };
  const from = siblingIn(entry, object.apiVersion ?? '');
  const to = siblingIn(entry, apiVersion);
  if (from === undefined || to === undefined) throw new Error(`cannot convert ${object.apiVersion} to ${apiVersion}`);
  const whole = normal(object, gvkOf(from));
  const stored = from.conversion === undefined ? whole : from.conversion.toStored(whole);
  const result = to.conversion === undefined ? stored : to.conversion.fromStored(stored);
  return { ...result, apiVersion, kind: to.info.kind };
}

function complete(entry: ResourceEntry, object: KubeObject): KubeObject {
  const copy = entry.custom ? clone(object) : normal(object, gvkOf(entry));
  fillDefaults(entry, copy);
  return copy;
}

function zeroOf(entry: ResourceEntry): KubeObject {
  const { group, version, kind } = entry.info;
  return entry.custom === undefined
    ? normal({}, { group, version, kind })
    : { apiVersion: apiVersionOf(entry.info), kind };
}

const toPath = (path: string): string[] => path.split('.').map((name) => `f:${name}`);

function pathsFor(entry: ResourceEntry, subresource: string): readonly string[] {
  const own = entry.resetFields?.[subresource];
  if (own !== undefined) return own;
  if (subresource === '') return entry.hasStatus ? ['status'] : [];
  return subresource === 'status' ? ['spec'] : [];
}

/** Fields that a request to this resource or subresource cannot change, so its field manager never owns them. */
function resetFieldsOf(entry: ResourceEntry, subresource: string): FieldSet | undefined {
  const paths = pathsFor(entry, subresource);
  return paths.length === 0 ? undefined : setOf(...paths.map(toPath));
}

export const hasWebhook = ({ custom }: ResourceEntry): boolean =>
  custom?.definition.spec.conversion?.strategy === 'Webhook';

function makeScope(entry: ResourceEntry, subresource: string): FieldScope {
  const reset = resetFieldsOf(entry, subresource);
  return {
    apiVersion: apiVersionOf(entry.info),
    kind: entry.info.kind,
    subresource,
    zero: zeroOf(entry),
    convertsNameOnly: entry.custom !== undefined && !hasWebhook(entry),
    complete: (object) => complete(entry, object),
    versions: {
      schemaOf(apiVersion) {
        const sibling = siblingIn(entry, apiVersion);
        return sibling && (sibling.typed ?? tableSchemaOf(gvkOf(sibling)));
      },
      convert: (object, apiVersion) => converted(entry, object, apiVersion),
      resetFields: () => reset,
    },
  };
}

const scopes = new WeakMap<ResourceEntry, Map<string, FieldScope>>();

export function fieldScopeOf(entry: ResourceEntry, subresource: string): FieldScope {
  const known = scopes.getOrInsertComputed(entry, () => new Map());
  return known.getOrInsertComputed(subresource, () => makeScope(entry, subresource));
}

/** Returns the field scope of a kind that has no resource of its own, such as Scale. */
export function fieldScopeOfKind(gvk: GroupVersionKind, subresource: string): FieldScope {
  const apiVersion = apiVersionOf(gvk);
  const schema = tableSchemaOf(gvk);
  return {
    apiVersion,
    kind: gvk.kind,
    subresource,
    zero: normal({}, gvk),
    complete: (object) => applyDefaults(normal(object, gvk), gvk),
    versions: {
      schemaOf: (version) => (version === apiVersion ? schema : undefined),
      convert: (object) => object,
      resetFields: () => undefined,
    },
  };
}
