import { normalizeObject } from '../codec/body.ts';
import type { KubeObject } from '../meta/kube-object.ts';
import { endOf, type UnstableVersion } from '../schema/unstable-versions.ts';
import { resourceFor } from '../schema/resources.ts';
import { apiVersionOf, type GroupVersionKind } from '../schema/schema.ts';
import type { Kind, KindRules } from './kind.ts';

/**
 * Converts objects between an unstable (alpha or beta) version and the stable version, if their structures differ.
 * Neither function changes its argument.
 */
export interface UnstableForm<Stable = KubeObject, Unstable = KubeObject> {
  readonly toStable: (object: Unstable) => Stable;
  readonly toUnstable: (object: Stable) => Unstable;
  /** defaults for types that only the unstable version has */
  readonly partDefaults?: Kind['partDefaults'];
}

/** Erases the type parameters. This is safe, because the server passes each converter only objects of its own kind. */
export const unstableForm = <Stable, Unstable>(form: UnstableForm<Stable, Unstable>): UnstableForm =>
  form as unknown as UnstableForm;

const sameForm: UnstableForm = { toStable: (object) => object, toUnstable: (object) => object };

/** Normalizes an object to the schema of the version `to`, with its fields in Go's order. */
export const normalizedAs = (to: GroupVersionKind, object: KubeObject): KubeObject => ({
  ...normalizeObject({ ...object, metadata: {} }, to),
  metadata: object.metadata,
});

/** Replaces the fields of `object` with those of `next` in place, because other code holds references to `object`. */
function replaceFields(object: KubeObject, next: KubeObject): void {
  for (const field of Object.keys(object)) if (!Object.hasOwn(next, field)) delete object[field];
  Object.assign(object, next);
}

/**
 * Adapts the stable kind's rules to objects of the unstable version.
 * Field selectors need no conversion, because both versions have the same selectable fields.
 */
function convertedRules(stable: Kind, { toStable, toUnstable, partDefaults }: UnstableForm): KindRules<KubeObject> {
  const { validate, validateUpdate, validateStatusUpdate, warnings, columns } = stable;
  const { prepareForCreate, prepareForUpdate, prepareForStatusUpdate } = stable;
  const change = (object: KubeObject, rule: (converted: KubeObject) => void): void => {
    const converted = toStable(object);
    rule(converted);
    replaceFields(object, toUnstable(converted));
  };
  return {
    partDefaults: { ...stable.partDefaults, ...partDefaults },
    ...(validate && { validate: (object) => validate(toStable(object)) }),
    ...(validateUpdate && { validateUpdate: (object, old) => validateUpdate(toStable(object), toStable(old)) }),
    ...(validateStatusUpdate && {
      validateStatusUpdate: (object, old) => validateStatusUpdate(toStable(object), toStable(old)),
    }),
    ...(warnings && { warnings: (object, old) => warnings(toStable(object), old && toStable(old)) }),
    ...(prepareForCreate && {
      prepareForCreate: (object, context) => change(object, (it) => prepareForCreate(it, context)),
    }),
    ...(prepareForUpdate && {
      prepareForUpdate: (object, old, context) => change(object, (it) => prepareForUpdate(it, toStable(old), context)),
    }),
    ...(prepareForStatusUpdate && {
      prepareForStatusUpdate: (object, old, context) =>
        change(object, (it) => prepareForStatusUpdate(it, toStable(old), context)),
    }),
    ...(columns && { columns: { ...columns, cells: (object, nowMs) => columns.cells(toStable(object), nowMs) } }),
  };
}

function deprecationOf(unstable: UnstableVersion, kind: string): string | undefined {
  const { group, version, deprecatedIn, recommendsV1 } = unstable;
  if (deprecatedIn === undefined) return undefined;
  const since = `is deprecated in v1.${deprecatedIn}+, unavailable in v1.${endOf(unstable)}+`;
  return `${group}/${version} ${kind} ${since}${recommendsV1 ? `; use ${group}/v1 ${kind}` : ''}`;
}

/** Derives an unstable version's `Kind` from the stable one. Both have the same rules and storage version. */
export function unstableKind(stable: Kind, unstable: UnstableVersion, form?: UnstableForm): Kind {
  const { group, resource, kind } = stable.info;
  const stored = stable.conversion ?? stable.info;
  const info = resourceFor(group, unstable.version, resource);
  if (info === undefined) throw new Error(`the type table has no ${resource}.${unstable.version}.${group}`);
  const deprecation = deprecationOf(unstable, kind);
  const { toStable, toUnstable } = form ?? sameForm;
  const as = (to: GroupVersionKind, object: KubeObject): KubeObject =>
    form === undefined ? { ...object, apiVersion: apiVersionOf(to) } : normalizedAs(to, object);
  return {
    ...stable,
    ...(form && convertedRules(stable, form)),
    ...(deprecation !== undefined && { deprecation }),
    info,
    conversion: {
      group: stored.group,
      version: stored.version,
      kind: stored.kind,
      toStored: (object) => as(stored, toStable(object)),
      fromStored: (object) => as(info, toUnstable(object)),
    },
  };
}
