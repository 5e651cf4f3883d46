import { lookupTable } from '../../base/lookup-table.ts';
import { newNotAcceptable } from '../../api/meta/status.ts';
import { omitManagedFieldsParam } from '../../api/meta/omit-managed-fields.ts';
import { parseAccept, acceptsType } from '../request/accept.ts';
import type { RequestContext } from '../request/request-context.ts';

export type MediaType = 'application/json' | 'application/yaml' | 'application/vnd.kubernetes.protobuf';

/** The format of a response. */
export interface Form {
  readonly mediaType: MediaType;
  /** whether objects are sent whole, as a Table, or as PartialObjectMetadata */
  readonly as: 'object' | 'table' | 'partial';
  readonly pretty: boolean;
  /** true if the client asked to omit managedFields. Applies to lists and watches in JSON */
  readonly slim?: boolean;
}

const mediaTypes: readonly MediaType[] = [
  'application/json',
  'application/yaml',
  'application/vnd.kubernetes.protobuf',
];

const transforms = lookupTable<Form['as']>({
  Table: 'table',
  PartialObjectMetadata: 'partial',
  PartialObjectMetadataList: 'partial',
});

/** `custom` is set for kinds without a protobuf form. */
type Typed = { readonly custom?: unknown };

export const jsonForm: Form = { mediaType: 'application/json', as: 'object', pretty: false };

/** Returns the client's preferred format that we support, or undefined. */
export function negotiate(ctx: RequestContext, entry?: Typed, hasTables = true): Form | undefined {
  const pretty = ctx.query.get('pretty');
  for (const range of parseAccept(ctx.headers.accept)) {
    const { as, g, v } = range.parameters;
    const mediaType = mediaTypes.find((type) => acceptsType(range, type));
    if (mediaType === undefined) continue;
    const slim = ctx.query.get(omitManagedFieldsParam) === 'true';
    const form = { mediaType, pretty: pretty === 'true' || pretty === '1', slim };
    // Custom resources have no protobuf encoding, except when only their metadata is requested.
    if (as === undefined && mediaType.endsWith('protobuf') && entry?.custom !== undefined) continue;
    if (as === undefined) return { as: 'object', ...form };
    const transform = transforms[as];
    const known = g === 'meta.k8s.io' && (v === 'v1' || v === 'v1beta1');
    // Skip unknown transforms, and Tables that we cannot send: a Table has no protobuf form.
    if (transform === undefined || !known) continue;
    if (transform === 'table' && (!hasTables || mediaType.endsWith('protobuf'))) continue;
    return { as: transform, ...form };
  }
  return undefined;
}

export function negotiateOrThrow(ctx: RequestContext, entry?: Typed, hasTables = true): Form {
  const form = negotiate(ctx, entry, hasTables);
  if (form === undefined) throw newNotAcceptable([...mediaTypes]);
  return form;
}
