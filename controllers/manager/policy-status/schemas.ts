import type { SchemaNode } from '../../../api/cel/schema-shape.ts';

/** A schema in the OpenAPI document. It may contain references to other schemas. */
interface DocumentNode extends Omit<SchemaNode, 'properties' | 'additionalProperties' | 'items'> {
  readonly $ref?: string;
  readonly allOf?: readonly DocumentNode[];
  readonly oneOf?: readonly DocumentNode[];
  readonly properties?: Readonly<Record<string, DocumentNode>>;
  readonly additionalProperties?: DocumentNode | boolean;
  readonly items?: DocumentNode;
  readonly 'x-kubernetes-group-version-kind'?: readonly { group: string; version: string; kind: string }[];
}

export interface OpenApiDocument {
  readonly components?: { readonly schemas?: Readonly<Record<string, DocumentNode>> };
}

const refOf = ({ $ref, allOf }: DocumentNode): string | undefined => $ref ?? allOf?.[0]?.$ref;

/**
 * Replaces references with the schemas that they name. In a recursive type, such as JSONSchemaProps, the nested
 * occurrence becomes an object without fields.
 */
function resolve(node: DocumentNode, document: OpenApiDocument, within: readonly string[]): SchemaNode {
  const ref = refOf(node);
  if (ref !== undefined) {
    const target = document.components?.schemas?.[ref.slice(ref.lastIndexOf('/') + 1)];
    if (target === undefined || within.includes(ref)) return { type: 'object' };
    return resolve(target, document, [...within, ref]);
  }
  // ports and quantities may be strings or numbers
  if (node.format === 'int-or-string' || (node.type === undefined && node.oneOf !== undefined))
    return { 'x-kubernetes-int-or-string': true };
  const inner = (child: DocumentNode): SchemaNode => resolve(child, document, within);
  const { properties, additionalProperties, items } = node;
  return {
    ...node,
    properties: properties && Object.fromEntries(Object.entries(properties).map(([name, p]) => [name, inner(p)])),
    additionalProperties: typeof additionalProperties === 'object' ? inner(additionalProperties) : additionalProperties,
    items: items && inner(items),
  };
}

/** Returns the schema of a kind with all references resolved, or undefined if the document lacks the kind. */
export function schemaOfKind(
  document: OpenApiDocument,
  kind: { readonly group: string; readonly version: string; readonly kind: string },
): SchemaNode | undefined {
  const found = Object.entries(document.components?.schemas ?? {}).find(([, schema]) =>
    schema['x-kubernetes-group-version-kind']?.some(
      (own) => own.group === kind.group && own.version === kind.version && own.kind === kind.kind,
    ),
  );
  return found && resolve(found[1], document, [`#/components/schemas/${found[0]}`]);
}
