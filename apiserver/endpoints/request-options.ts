import { newBadRequest, newInvalid } from '../../api/meta/status.ts';
import { forbidden, invalid, notSupported, required, type FieldError } from '../../api/meta/field-error.ts';
import { parseFieldSelector } from '../../api/meta/fields.ts';
import { parseLabelSelector, SelectorError } from '../../api/meta/labels.ts';
import { validateFieldManager } from '../../api/meta/object-meta.ts';
import type { FieldValidation } from '../../api/codec/body.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { isTrue } from '../request/request-info.ts';
import { isPrintable } from './field-manager.ts';
import type { BodyContext } from '../request/body-context.ts';
import type { DeleteOptions } from '../../api/types/meta-v1.ts';
import { isApply } from './media-types.ts';
import type { Selectable } from '../storage/cached-object.ts';

const metaKind = (kind: string): { group: string; kind: string } => ({ group: 'meta.k8s.io', kind });

export interface WriteOptions {
  readonly dryRun: boolean;
  readonly fieldValidation: FieldValidation;
  /** '' if the request has none */
  readonly fieldManager: string;
  /** lets an apply take over fields of other managers */
  readonly force: boolean;
}

const fieldValidations: readonly string[] = ['Ignore', 'Warn', 'Strict'];

function managerErrors(manager: string): FieldError[] {
  const errors = validateFieldManager(manager, 'fieldManager');
  let position = 0;
  for (const character of manager) {
    if (!isPrintable(character)) {
      const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
      errors.push(invalid('fieldManager', manager, `invalid character U+${code} (at position ${position})`));
    }
    position += Buffer.byteLength(character);
  }
  return errors;
}

function applyErrors(ctx: BodyContext, manager: string): FieldError[] {
  if (isApply(ctx)) return manager === '' ? [required('fieldManager', 'is required for apply patch')] : [];
  return ctx.query.has('force') ? [forbidden('force', 'may not be specified for non-apply patch')] : [];
}

/** Reads the options of a create, update or patch. `kind` is a name such as CreateOptions. */
export function writeOptions(ctx: BodyContext, kind: string): WriteOptions {
  const fieldManager = ctx.query.get('fieldManager') ?? '';
  const errors = kind === 'PatchOptions' ? applyErrors(ctx, fieldManager) : [];
  errors.push(...managerErrors(fieldManager));
  const dryRun = ctx.query.getAll('dryRun');
  for (const value of dryRun) if (value !== 'All') errors.push(notSupported('dryRun', value, ['All']));
  const validation = ctx.query.get('fieldValidation') ?? '';
  if (validation !== '' && !fieldValidations.includes(validation)) {
    errors.push(notSupported('fieldValidation', validation, [...fieldValidations]));
  }
  if (errors.length > 0) throw newInvalid(metaKind(kind), '', errors);
  return {
    dryRun: dryRun.length > 0,
    fieldValidation: (validation || 'Warn') as FieldValidation,
    fieldManager,
    force: isTrue(ctx.query.get('force')),
  };
}

/** Returns a write's options in the form that admission webhooks and policies receive. */
export function operationOptions({ query }: Pick<BodyContext, 'query'>): KubeObject {
  const dryRun = query.getAll('dryRun');
  const manager = query.get('fieldManager');
  const validation = query.get('fieldValidation');
  return {
    ...(dryRun.length > 0 && { dryRun }),
    ...(manager && { fieldManager: manager }),
    ...(validation && { fieldValidation: validation }),
  };
}

export interface ListOptions {
  readonly labelSelector: string;
  readonly fieldSelector: string;
  /** undefined if all objects match */
  readonly selects: ((item: Selectable) => boolean) | undefined;
  readonly limit: number;
  readonly continue: string;
  readonly resourceVersion: number | undefined;
  readonly match: 'Exact' | 'NotOlderThan' | undefined;
  readonly watch: boolean;
  readonly allowWatchBookmarks: boolean;
  readonly sendInitialEvents: boolean | undefined;
  readonly timeoutSeconds: number | undefined;
}

/** Parses an integer parameter as Go does. Throws 400 if the text is not a 64-bit integer. */
export function integerOf(text: string): number {
  const isNumber = /^[+-]?[0-9]+$/.test(text);
  if (isNumber && BigInt.asIntN(64, BigInt(text)) === BigInt(text)) return Number(text);
  const why = isNumber ? 'value out of range' : 'invalid syntax';
  throw newBadRequest(`strconv.ParseInt: parsing ${JSON.stringify(text)}: ${why}`);
}

function numberOf({ query }: RequestContext, name: string): number | undefined {
  const text = query.get(name);
  return text ? integerOf(text) : undefined;
}

/** Reads the parameter `resourceVersion`. Returns undefined if it is empty. */
export function versionOf(text: string): number | undefined {
  if (text === '') return undefined;
  const isNumber = /^[0-9]+$/.test(text);
  if (isNumber && BigInt.asUintN(64, BigInt(text)) === BigInt(text)) return Number(text);
  const what = isNumber ? 'value out of range' : 'invalid syntax';
  const why = `strconv.ParseUint: parsing ${JSON.stringify(text)}: ${what}`;
  throw newBadRequest(`invalid resource version: resourceVersion: Invalid value: ${JSON.stringify(text)}: ${why}`);
}

/** Matches the field selector terms that need only an object's outline (its metadata and `type`). */
const outlineTerm = /^$|^(metadata\.name|metadata\.namespace|type)[=!]/;

/** Returns a predicate for the query's label and field selectors; undefined if all objects match. */
export function selectorOf(
  ctx: RequestContext,
  { fieldLabels }: Pick<ResourceEntry, 'fieldLabels'>,
): ListOptions['selects'] {
  try {
    const labels = parseLabelSelector(ctx.query.get('labelSelector') ?? '');
    const fieldText = ctx.query.get('fieldSelector') ?? '';
    const fields = parseFieldSelector(fieldText, fieldLabels);
    const view = fieldText.split(',').every((term) => outlineTerm.test(term)) ? 'outline' : 'object';
    // `/api/v1/watch/…/pods/x` was authorized only for that one object, so filter by its name
    const name = ctx.info.verb === 'watch' ? ctx.info.name : '';
    if (labels.empty && fields.empty && name === '') return undefined;
    return (item) => {
      const { metadata } = item.outline;
      return (name === '' || metadata?.name === name) && labels.matches(metadata?.labels) && fields.matches(item[view]);
    };
  } catch (error) {
    if (error instanceof SelectorError) throw newBadRequest(error.message);
    throw error;
  }
}

function matchErrors(options: ListOptions, version: string): FieldError[] {
  const { match } = options;
  const errors: FieldError[] = [];
  if (options.sendInitialEvents !== undefined) {
    if (!options.watch) {
      errors.push(forbidden('sendInitialEvents', 'sendInitialEvents is forbidden for list'));
    } else if (match === undefined) {
      const why = 'sendInitialEvents requires setting resourceVersionMatch to NotOlderThan';
      errors.push(forbidden('resourceVersionMatch', why));
    } else if (match !== 'NotOlderThan') errors.push(notSupported('resourceVersionMatch', match, ['NotOlderThan']));
    return errors;
  }
  if (match === undefined) return errors;
  if (options.watch) {
    errors.push(
      forbidden(
        'resourceVersionMatch',
        'resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided',
      ),
    );
  } else if (version === '') {
    const why = 'resourceVersionMatch is forbidden unless resourceVersion is provided';
    errors.push(forbidden('resourceVersionMatch', why));
  } else if (options.continue !== '') {
    errors.push(forbidden('resourceVersionMatch', 'resourceVersionMatch is forbidden when continue is provided'));
  } else if (match !== 'Exact' && match !== 'NotOlderThan') {
    errors.push(notSupported('resourceVersionMatch', match, ['Exact', 'NotOlderThan', '']));
  } else if (match === 'Exact' && version === '0') {
    errors.push(forbidden('resourceVersionMatch', 'resourceVersionMatch "exact" is forbidden for resourceVersion "0"'));
  }
  return errors;
}

/** Reads the options of a list, watch or deletecollection. */
export function listOptions(ctx: RequestContext, entry: ResourceEntry): ListOptions {
  const { query } = ctx;
  const version = query.get('resourceVersion') ?? '';
  const initial = query.get('sendInitialEvents');
  const options: ListOptions = {
    labelSelector: query.get('labelSelector') ?? '',
    fieldSelector: query.get('fieldSelector') ?? '',
    selects: selectorOf(ctx, entry),
    limit: Math.max(0, numberOf(ctx, 'limit') ?? 0),
    continue: query.get('continue') ?? '',
    resourceVersion: versionOf(version),
    match: (query.get('resourceVersionMatch') || undefined) as ListOptions['match'],
    watch: ctx.info.verb === 'watch',
    allowWatchBookmarks: isTrue(query.get('allowWatchBookmarks')),
    sendInitialEvents: initial === null || initial === '' ? undefined : isTrue(initial),
    timeoutSeconds: numberOf(ctx, 'timeoutSeconds'),
  };
  const errors = matchErrors(options, version);
  if (errors.length > 0) throw newInvalid(metaKind('ListOptions'), '', errors);
  return options;
}

/** Reads the options of a deletion from the query. */
export function deleteOptionsOfQuery(ctx: RequestContext): DeleteOptions {
  const options: DeleteOptions = {};
  const grace = numberOf(ctx, 'gracePeriodSeconds');
  if (grace !== undefined) options.gracePeriodSeconds = grace;
  const policy = ctx.query.get('propagationPolicy');
  if (policy !== null) options.propagationPolicy = policy;
  const orphan = ctx.query.get('orphanDependents');
  if (orphan !== null) options.orphanDependents = isTrue(orphan);
  const ignores = ctx.query.get(ignoresReadError);
  if (ignores !== null) options[ignoresReadError] = isTrue(ignores);
  const dryRun = ctx.query.getAll('dryRun');
  if (dryRun.length > 0) options.dryRun = dryRun;
  if (!ctx.info.name) return options; // for a collection, `resourceVersion` is an option of the list
  for (const name of ['uid', 'resourceVersion'] as const) {
    const value = ctx.query.get(name);
    if (value) (options.preconditions ??= {})[name] = value;
  }
  return options;
}

const ignoresReadError = 'ignoreStoreReadErrorWithClusterBreakingPotential';
/** These options depend on the object's content, so they do not apply to an unreadable object. */
const optionsForReadable = ['propagationPolicy', 'orphanDependents', 'gracePeriodSeconds', 'preconditions'] as const;
const policies: readonly string[] = ['Foreground', 'Background', 'Orphan'];

export function validateDeleteOptions(options: DeleteOptions): void {
  const errors: FieldError[] = [];
  const { propagationPolicy: policy, orphanDependents, dryRun } = options;
  if (policy !== undefined && orphanDependents !== undefined) {
    errors.push(invalid('propagationPolicy', policy, 'orphanDependents and deletionPropagation cannot be both set'));
  }
  if (policy !== undefined && !policies.includes(policy)) {
    errors.push(notSupported('propagationPolicy', policy, [...policies, 'nil']));
  }
  for (const value of dryRun ?? []) if (value !== 'All') errors.push(notSupported('dryRun', value, ['All']));
  if (options[ignoresReadError] === true) {
    for (const name of optionsForReadable) {
      if (options[name] !== undefined) {
        errors.push(invalid(ignoresReadError, true, `cannot be set together with .${name}`));
      }
    }
  }
  if (errors.length > 0) throw newInvalid(metaKind('DeleteOptions'), '', errors);
}

export const isDryRun = ({ dryRun }: DeleteOptions): boolean => (dryRun?.length ?? 0) > 0;
