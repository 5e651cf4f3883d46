/** Estimates the cost of a CRD's CEL validation rules. The CRD is refused if they are too expensive. */
import type { Program } from '../cel/cel.ts';
import { estimateCost } from '../cel/checking/cost-estimate.ts';
import { requestBytesMax, type Shape } from '../cel/schema-shape.ts';
import { forbidden, type FieldError } from '../meta/field-error.ts';
import type { CompiledRule } from './compiled-rule.ts';
import { additionalOf, itemsOf, type SchemaProps } from './schema-props.ts';

const ruleCostMax = 10_000_000;
const schemaCostMax = 100_000_000;
const worstShown = 4;

/** The error for a rule or schema whose estimated cost is `factor` times its limit. */
const budgetError = (path: string, what: string, factor: number): FieldError => {
  const times = factor > 100 ? 'more than 100x' : `${factor < 1.5 ? factor.toFixed(6) : factor.toFixed(1)}x`;
  const advice =
    '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)';
  return forbidden(path, `${what} exceeds budget by factor of ${times} ${advice}`);
};

/**
 * Maps each nested schema to how often it can occur in one object: the product of the `maxItems` and `maxProperties` of
 * its ancestors. Undefined if one of these limits is missing.
 */
function cardinalities(root: SchemaProps): Map<SchemaProps, number | undefined> {
  const found = new Map<SchemaProps, number | undefined>();
  const visit = (schema: SchemaProps, times: number | undefined): void => {
    found.set(schema, times);
    for (const property of Object.values(schema.properties ?? {})) visit(property, times);
    const multiplied = (bound: number | undefined): number | undefined =>
      bound === undefined || times === undefined ? undefined : times * bound;
    const items = itemsOf(schema);
    if (items !== undefined) visit(items, multiplied(schema.maxItems));
    const additional = additionalOf(schema);
    if (additional !== undefined) visit(additional, multiplied(schema.maxProperties));
  };
  visit(root, 1);
  return found;
}

interface Cost {
  readonly path: string;
  readonly cost: number;
}

/** Reports rules that are too expensive, except those in `stored`: the rules that the CRD had before the update. */
export class CostCheck {
  readonly #root: SchemaProps;
  readonly #stored: ReadonlySet<string>;
  /** computed when the first rule is checked, because most schemas have no rules */
  #times: Map<SchemaProps, number | undefined> | undefined;
  readonly #costs: Cost[] = [];

  constructor(root: SchemaProps, stored: ReadonlySet<string>) {
    this.#root = root;
    this.#stored = stored;
  }

  check(schema: SchemaProps, { rule, program, message }: CompiledRule, shape: Shape, path: string): FieldError[] {
    this.#times ??= cardinalities(this.#root);
    const cardinality = this.#times.get(schema) ?? Math.floor(requestBytesMax / (shape.sizeMin + 1));
    const errors: FieldError[] = [];
    const note = (one: Program | undefined, field: string, what: string, times: number): void => {
      if (one === undefined) return;
      const cost = estimateCost(one.expr, one.checked, shape) * times;
      this.#costs.push({ path: `${path}.${field}`, cost });
      if (cost > ruleCostMax && !this.#stored.has(rule.rule)) {
        errors.push(budgetError(`${path}.${field}`, what, cost / ruleCostMax));
      }
    };
    note(program, 'rule', 'estimated rule cost', cardinality);
    note(message, 'messageExpression', 'estimated messageExpression cost', 1);
    return errors;
  }

  /** Checks the cost of all rules of the schema together. */
  total(path: string): FieldError[] {
    const total = this.#costs.reduce((sum, { cost }) => sum + cost, 0);
    if (total <= schemaCostMax) return [];
    const worst = this.#costs
      .filter(({ cost }) => cost >= schemaCostMax / 100)
      .sort((a, b) => b.cost - a.cost)
      .slice(0, worstShown);
    const why = 'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema';
    const what = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
    return [...worst.map((one) => forbidden(one.path, why)), budgetError(path, what, total / schemaCostMax)];
  }
}
