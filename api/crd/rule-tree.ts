/** Runs a schema's CEL rules (`x-kubernetes-validations`) on objects. */
import { evaluate, perCallCostMax } from '../cel/cel.ts';
import { CostExceeded } from '../cel/errors.ts';
import { hasShape, shapeOf, type Shape } from '../cel/schema-shape.ts';
import { valueOf } from '../cel/schema-values.ts';
import { CelOptional, type CelValue } from '../cel/values.ts';
import { isObject } from '../../base/json-object.ts';
import { duplicate, forbidden, invalid, omitValue, required, type FieldError } from '../meta/field-error.ts';
import { byteLength } from '../meta/names.ts';
import { compileRules, selfTypeName, type CompiledRule } from './compiled-rule.ts';
import { isUnchanged, oldItems, type OldValue } from './correlation.ts';
import { additionalOf, childPath, embedded, itemsOf, type SchemaProps, validations } from './schema-props.ts';

/** the total cost limit for all rules on one object; about one second of evaluation */
const objectCostMax = 10_000_000;
const messageBytesMax = 5 * 1024;

interface NodeRule {
  readonly compiled: CompiledRule;
  /** the shape (CEL type) of the schema that the rule belongs to */
  readonly shape: Shape;
}

interface Node {
  readonly schema: SchemaProps;
  readonly rules: readonly NodeRule[];
  readonly items?: Node;
  readonly additional?: Node;
  readonly properties: ReadonlyMap<string, Node>;
}

/**
 * Builds the tree of a schema's rules; undefined if it has none at any depth. Only schemas with rules get a shape,
 * because building one is expensive.
 */
function nodeOf(schema: SchemaProps, isResource: boolean): Node | undefined {
  if (!hasShape(schema as never, isResource)) return undefined;
  const child = (of: SchemaProps | undefined): Node | undefined => of && nodeOf(of, of[embedded] ?? false);
  const properties = new Map<string, Node>();
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    const node = child(property);
    if (node !== undefined) properties.set(name, node);
  }
  const items = child(itemsOf(schema));
  const additional = child(additionalOf(schema));
  const rules = schema[validations]?.length ? compiledOf(schema, isResource) : [];
  if (rules.length === 0 && properties.size === 0 && items === undefined && additional === undefined) return undefined;
  return { schema, rules, properties, ...(items && { items }), ...(additional && { additional }) };
}

function compiledOf(schema: SchemaProps, isResource: boolean): readonly NodeRule[] {
  const shape = shapeOf(schema as never, selfTypeName, isResource);
  return shape === undefined ? [] : compileRules(schema, shape).map((compiled) => ({ compiled, shape }));
}

/** `old` is undefined for a new object. */
export type RuleRunner = (object: unknown, old: unknown) => FieldError[];

/** Compiles the rules; undefined if there are none. */
export function ruleRunnerOf(schema: SchemaProps | undefined): RuleRunner | undefined {
  const root = schema === undefined ? undefined : nodeOf(schema, true);
  if (root === undefined) return undefined;
  return (object, old) => {
    const run = new RuleRun();
    const before: OldValue | undefined = old === undefined ? undefined : { value: old };
    run.visit(root, object, { path: '', old: before, isUnchanged: () => isUnchanged(object, before, schema) });
    return run.errors;
  };
}

interface Place {
  readonly path: string;
  readonly old: OldValue | undefined;
  /** true if the update leaves this value unchanged. If `old` is undefined, the parent's result applies */
  isUnchanged(): boolean;
}

const nilPath = '<nil>';

class RuleRun {
  readonly errors: FieldError[] = [];
  #remainingBudget = objectCostMax;

  visit(node: Node, value: unknown, place: Place): void {
    if (value === null || value === undefined || this.#remainingBudget < 0) return;
    for (const rule of node.rules) {
      if (this.#remainingBudget < 0) return;
      this.#apply(rule, node, value, place);
    }
    if (Array.isArray(value)) this.#visitItems(node, value, place);
    else if (isObject(value)) this.#visitFields(node, value, place);
  }

  #visitItems(node: Node, list: readonly unknown[], place: Place): void {
    if (node.items === undefined) return;
    const oldOf = oldItems(place.old, node.schema);
    for (const [i, item] of list.entries()) {
      this.visit(node.items, item, below(place, node.items, `${place.path}[${i}]`, item, oldOf(item)));
    }
  }

  #visitFields(node: Node, object: Record<string, unknown>, place: Place): void {
    const before = isObject(place.old?.value) ? place.old.value : undefined;
    for (const key of Object.keys(object)) {
      const property = node.properties.get(key);
      const isNamed = node.schema.properties !== undefined && Object.hasOwn(node.schema.properties, key);
      const child = property ?? (isNamed ? undefined : node.additional);
      if (child === undefined) continue;
      const path = property === undefined ? `${place.path}[${key}]` : childPath(place.path, key);
      const old = before !== undefined && Object.hasOwn(before, key) ? { value: before[key] } : undefined;
      this.visit(child, object[key], below(place, child, path, object[key], old));
    }
  }

  #apply({ compiled, shape }: NodeRule, node: Node, value: unknown, place: Place): void {
    const { rule, program, error, usesOldSelf } = compiled;
    const own = place.path === '' ? nilPath : place.path;
    const type = node.schema.type ?? '';
    if (program === undefined) {
      this.errors.push(invalid(own, type, `rule compile error: ${error ?? ''}`));
      return;
    }
    const before = place.old?.value ?? undefined;
    if (usesOldSelf && before === undefined && !rule.optionalOldSelf) return;
    const variables = variablesOf(shape, value, before, rule.optionalOldSelf ?? false);
    const outcome = evaluate(program, variables, perCallCostMax);
    this.#remainingBudget -= outcome.cost;
    if (this.#remainingBudget < 0) {
      const why = 'validation failed due to running out of cost budget, no further validation rules will be run';
      this.errors.push(invalid(own, type, why));
      return;
    }
    if ('error' in outcome) {
      this.#failed(outcome.error, compiled, own, type);
      return;
    }
    if (outcome.value === true || (!usesOldSelf && place.isUnchanged())) return;
    const text = this.#messageOf(compiled, variables) ?? defaultMessage(compiled);
    const at = compiled.fieldPath === '' ? own : childPath(place.path, compiled.fieldPath);
    this.errors.push(errorFor(rule.reason, at, type === 'object' || type === 'array' ? omitValue : value, text));
  }

  #failed(error: Error, { rule }: CompiledRule, path: string, type: string): void {
    const text = rule.message?.trim() || rule.rule.trim();
    let why = `${error.message} evaluating rule: ${text}`;
    if (error.message.startsWith('no such overload')) {
      why = `'${error.message}': call arguments did not match a supported operator, function or macro signature for rule: ${text}`;
    } else if (error instanceof CostExceeded) {
      why = `'${error.message}': no further validation rules will be run due to call cost exceeds limit for rule: ${text}`;
      this.#remainingBudget = -1;
    }
    this.errors.push(invalid(path, type, why));
  }

  /** Returns undefined if the expression produces no usable message. */
  #messageOf({ message }: CompiledRule, variables: Variables): string | undefined {
    if (message === undefined) return undefined;
    const outcome = evaluate(message, variables, perCallCostMax);
    this.#remainingBudget -= outcome.cost;
    if ('error' in outcome || typeof outcome.value !== 'string') return undefined;
    const text = outcome.value.trim();
    return text === '' || byteLength(text) > messageBytesMax || /[\n\r]/.test(text) ? undefined : text;
  }
}

function below(parent: Place, { schema }: Node, path: string, value: unknown, old: OldValue | undefined): Place {
  // cache the comparison, because every item of a list may need it
  let known: boolean | undefined;
  return {
    path,
    old,
    isUnchanged: () => (known ??= old === undefined ? parent.isUnchanged() : isUnchanged(value, old, schema)),
  };
}

type Variables = (name: string) => CelValue | undefined;

function variablesOf(shape: Shape, value: unknown, old: unknown, isOptional: boolean): Variables {
  return (name) => {
    if (name === 'self') return valueOf(shape, value);
    if (name !== 'oldSelf') return undefined;
    if (!isOptional) return valueOf(shape, old);
    return old === undefined || old === null ? CelOptional.none : CelOptional.of(valueOf(shape, old));
  };
}

const defaultMessage = ({ rule }: CompiledRule): string => rule.message?.trim() || `failed rule: ${rule.rule.trim()}`;

function errorFor(reason: string | undefined, path: string, value: unknown, detail: string): FieldError {
  switch (reason) {
    case 'FieldValueForbidden':
      return forbidden(path, detail);
    case 'FieldValueRequired':
      return required(path, detail);
    case 'FieldValueDuplicate':
      return duplicate(path, value);
    default:
      return invalid(path, value, detail);
  }
}
