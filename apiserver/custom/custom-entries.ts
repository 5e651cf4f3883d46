/** Creates a resource entry for each version of a CustomResourceDefinition. */
import { CustomKind } from '../../api/crd/custom-kind.ts';
import { fieldPaths } from '../../api/meta/fields.ts';
import { finalizerWarnings } from '../../api/meta/object-meta.ts';
import type { SchemaProps } from '../../api/crd/schema-props.ts';
import { typedCustomSchema } from '../../api/crd/typed-custom.ts';
import { compareVersions } from '../../api/crd/version-order.ts';
import type {
  CustomResourceColumnDefinition,
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
  CustomResourceDefinitionVersion,
} from '../../api/types/apiextensions-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ResourceColumn, ResourceInfo } from '../../api/schema/resources.ts';
import type { CustomEntries } from '../registry/catalog.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { contentHash } from '../../base/crypto/content-hash.ts';
import { StoredForm, type VersionConverter } from './stored-form.ts';
import { customTypeName } from '../openapi/custom-openapi.ts';
import { isConditionTrue } from '../../api/meta/conditions.ts';
import { scaleAccessOf } from './custom-scale.ts';

const allVerbs = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch'];
/** the verbs while a definition is being deleted */
const terminatingVerbs = ['delete', 'deletecollection', 'get', 'list', 'watch'];
const subresourceVerbs = ['get', 'patch', 'update'];

const ageColumn: CustomResourceColumnDefinition = {
  name: 'Age',
  type: 'date',
  jsonPath: '.metadata.creationTimestamp',
};

const schemaOf = (version: CustomResourceDefinitionVersion): SchemaProps | undefined =>
  version.schema?.openAPIV3Schema as SchemaProps | undefined;

function infoOf(
  definition: CustomResourceDefinition,
  names: CustomResourceDefinitionNames,
  version: CustomResourceDefinitionVersion,
): ResourceInfo {
  const { group, scope, versions } = definition.spec;
  const { status, scale } = version.subresources ?? {};
  return {
    group,
    version: version.name,
    resource: names.plural,
    kind: names.kind,
    singular: names.singular ?? '',
    namespaced: scope === 'Namespaced',
    verbs: allVerbs,
    shortNames: names.shortNames ?? [],
    categories: names.categories ?? [],
    subresources: [
      ...(status === undefined
        ? []
        : [{ name: 'status', group: '', version: '', kind: names.kind, verbs: subresourceVerbs }]),
      ...(scale === undefined
        ? []
        : [{ name: 'scale', group: 'autoscaling', version: 'v1', kind: 'Scale', verbs: subresourceVerbs }]),
    ],
    columns: [nameColumn, ...columnsOf(version).map(resourceColumn)],
    typeName: customTypeName(group, version.name, names.kind),
    custom: {
      schema: schemaOf(version),
      listKind: names.listKind ?? `${names.kind}List`,
      storageVersion: versions.find(({ storage }) => storage)?.name,
    },
  };
}

const nameColumn: ResourceColumn = { name: 'Name', type: 'string', format: 'name', priority: 0 };

const resourceColumn = (column: CustomResourceColumnDefinition): ResourceColumn => ({
  name: column.name,
  type: column.type,
  format: column.format ?? '',
  priority: column.priority ?? 0,
  jsonPath: column.jsonPath,
  ...(column === ageColumn
    ? {}
    : {
        description: column.description || `Custom resource definition column (in JSONPath format): ${column.jsonPath}`,
      }),
});

const columnsOf = (version: CustomResourceDefinitionVersion): readonly CustomResourceColumnDefinition[] =>
  version.additionalPrinterColumns?.length ? version.additionalPrinterColumns : [ageColumn];

function deprecationOf({ spec }: CustomResourceDefinition, version: CustomResourceDefinitionVersion): string {
  if (version.deprecationWarning !== undefined) return version.deprecationWarning;
  const { group, names, versions } = spec;
  const [best] = versions
    .filter(({ served, deprecated, name }) => served && !deprecated && compareVersions(name, version.name) < 0)
    .map(({ name }) => name)
    .sort(compareVersions);
  const text = `${group}/${version.name} ${names.kind} is deprecated`;
  return best === undefined ? text : `${text}; use ${group}/${best} ${names.kind}`;
}

const identityOf = ({ metadata, spec, status }: CustomResourceDefinition): string =>
  JSON.stringify([metadata?.uid, contentHash(spec), status?.acceptedNames]);

type Kinds = ReadonlyMap<string, CustomKind>;

const knownKinds = new WeakMap<CustomResourceDefinition['spec'], { readonly names: string; readonly kinds: Kinds }>();

/** Returns a CustomKind for each version. They are cached, with their compiled schemas, until the spec changes. */
function kindsOf({ spec }: CustomResourceDefinition, names: CustomResourceDefinitionNames): Kinds {
  const known = knownKinds.get(spec);
  if (known?.names === names.kind) return known.kinds;
  const { group, scope, versions, preserveUnknownFields } = spec;
  const kinds = new Map(
    versions.map((version) => {
      const kind = new CustomKind({
        gvk: { group, version: version.name, kind: names.kind },
        namespaced: scope === 'Namespaced',
        schema: schemaOf(version),
        hasStatus: version.subresources?.status !== undefined,
        ...(preserveUnknownFields && { preserveUnknownFields }),
        ...(version.subresources?.scale && { scale: version.subresources.scale }),
      });
      return [version.name, kind] as const;
    }),
  );
  knownKinds.set(spec, { names: names.kind, kinds });
  return kinds;
}

type ConvertLarge = (
  json: string,
  into: 'shown' | 'stored',
  place: { readonly version: string; readonly identity: string; readonly definition: object },
) => Promise<KubeObject>;

/** `convertLarge` converts large objects on another thread. Omit it if the definition has a conversion webhook. */
export function customEntries(
  definition: CustomResourceDefinition,
  converter: VersionConverter,
  convertLarge?: ConvertLarge,
): CustomEntries {
  const names = definition.status?.acceptedNames;
  if (
    names === undefined ||
    (!isConditionTrue(definition, 'NamesAccepted') && !isConditionTrue(definition, 'Established'))
  ) {
    return { entries: [], discovered: [] };
  }
  const { group, versions } = definition.spec;
  const kinds = kindsOf(definition, names);
  const storage = versions.find((version) => version.storage)?.name ?? '';
  const identity = identityOf(definition);
  const siblings = (): readonly ResourceEntry[] => entries;
  const entries: readonly ResourceEntry[] = versions.map((version): ResourceEntry => {
    const place = { version: version.name, identity, definition };
    const codec = new StoredForm({
      group,
      version: version.name,
      storage,
      kinds,
      converter,
      ...(convertLarge && { convertLarge: (json, into) => convertLarge(json, into, place) }),
    });
    return entryOf(definition, names, version, {
      identity,
      codec,
      siblings,
      kind: kinds.get(version.name) as CustomKind,
    });
  });
  const inOrder = entries.filter((_, i) => versions[i]?.served);
  const hidden = entries.filter(({ custom }, i) => custom?.isStorage && !versions[i]?.served);
  inOrder.sort((a, b) => compareVersions(a.info.version, b.info.version));
  if (!isConditionTrue(definition, 'Established')) return { entries: inOrder, discovered: [], hidden };
  const verbs = isConditionTrue(definition, 'Terminating') ? terminatingVerbs : allVerbs;
  return { entries: inOrder, discovered: inOrder.map(({ info }) => ({ ...info, verbs })), hidden };
}

function entryOf(
  definition: CustomResourceDefinition,
  names: CustomResourceDefinitionNames,
  version: CustomResourceDefinitionVersion,
  {
    identity,
    codec,
    siblings,
    kind,
  }: { identity: string; codec: StoredForm; siblings: () => readonly ResourceEntry[]; kind: CustomKind },
): ResourceEntry {
  const { subresources } = version;
  const info = infoOf(definition, names, version);
  const namespaced = info.namespaced ? ['metadata.namespace'] : [];
  const chosen = (version.selectableFields ?? []).map(({ jsonPath }) => jsonPath.replace(/^\./, ''));
  return {
    info,
    storage: `${info.group}/${info.resource}`,
    generationOf: 'all',
    hasStatus: subresources?.status !== undefined,
    resetFields: { status: ['metadata', 'spec'] },
    unconditionalUpdate: false,
    createOnUpdate: false,
    returnsDeleted: false,
    ...(version.deprecated && { deprecation: deprecationOf(definition, version) }),
    warnings: (object, old) => finalizerWarnings(object.metadata, old?.metadata),
    prepareForCreate(object) {
      if (subresources?.status !== undefined) delete object['status'];
    },
    prepareForStatusUpdate(object: KubeObject, old: KubeObject) {
      // restore the old metadata except managedFields, which already lists the manager of this status update
      const { managedFields } = object.metadata ?? {};
      object.metadata = { ...old.metadata, managedFields };
      if (managedFields === undefined) delete object.metadata.managedFields;
    },
    ...(subresources?.scale && { scale: scaleAccessOf(subresources.scale) }),
    fieldLabels: fieldPaths('metadata.name', ...namespaced, ...chosen),
    typed: typedCustomSchema(schemaOf(version)),
    siblings,
    custom: {
      kind,
      listKind: names.listKind ?? `${names.kind}List`,
      isStorage: version.storage,
      codec,
      definition,
      isTerminating: definition.metadata?.deletionTimestamp !== undefined || isConditionTrue(definition, 'Terminating'),
      identity,
    },
  };
}
