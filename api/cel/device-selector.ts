/**
 * Compiles and runs the selectors of device requests and device classes: `device.attributes["gpu.example.com"].model ==
 * "a100"`.
 */
import { lookupTable } from '../../base/lookup-table.ts';
import type { Device, DeviceAttribute } from '../types/resource-v1.ts';
import { compile, evaluate, refusalText, type Program } from './cel.ts';
import type { Environment } from './environment.ts';
import { EvaluationError } from './errors.ts';
import { fromJson } from './json-values.ts';
import { kubernetesEnvironment } from './kubernetes-environment.ts';
import { quantityValue } from './libraries/quantity.ts';
import { semverValue } from './libraries/semver.ts';
import { parseType, structType } from './types.ts';
import { CelMap, EntryMap, FieldsObject, type CelValue } from './values.ts';

const deviceType = structType('kubernetes.DRADevice');
const fieldTypes = lookupTable({
  driver: parseType('string'),
  allowMultipleAllocations: parseType('bool'),
  attributes: parseType('map<string, map<string, dyn>>'),
  capacity: parseType('map<string, map<string, kubernetes.Quantity>>'),
});

const environment: Environment = kubernetesEnvironment
  .withBindings()
  .withStructs((name) =>
    name === deviceType.name ? { type: deviceType, field: (field) => fieldTypes[field] } : undefined,
  )
  .withVariables({ device: deviceType });

/**
 * Maps each domain to its attributes or capacities.
 * An unknown domain yields an empty map, so `has()` works without first checking the domain.
 */
class Domains extends CelMap {
  readonly #known: EntryMap;

  constructor(known: EntryMap) {
    super();
    this.#known = known;
  }
  get size(): number {
    return this.#known.size;
  }
  find(key: CelValue): CelValue {
    return this.#known.find(key) ?? EntryMap.empty;
  }
  override contains(key: CelValue): boolean {
    return this.#known.find(key) !== undefined;
  }
  keys(): Iterable<CelValue> {
    return this.#known.keys();
  }
}

function attributeValue({ bool, int, string, version, bools, ints, strings, versions }: DeviceAttribute): CelValue {
  if (version !== undefined) return semverValue(version);
  const list = bools ?? ints ?? strings;
  if (list !== undefined) return fromJson(list);
  if (versions !== undefined || (bool ?? int ?? string) === undefined)
    throw new EvaluationError('unsupported attribute value');
  return fromJson(bool ?? int ?? string);
}

/** Groups values by the domain in their name, as in `gpu.example.com/model`. A bare `model` has the driver's domain. */
function byDomain<T>(
  named: Readonly<Record<string, T>> | undefined,
  driver: string,
  valueOf: (value: T) => CelValue,
): CelMap {
  const domains = new Map<string, [string, CelValue][]>();
  for (const [name, value] of Object.entries(named ?? {})) {
    const slash = name.indexOf('/');
    const domain = slash < 0 ? driver : name.slice(0, slash);
    domains.getOrInsert(domain, []).push([name.slice(slash + 1), valueOf(value)]);
  }
  return new Domains(EntryMap.of([...domains].map(([domain, entries]) => [domain, EntryMap.of(entries)] as const)));
}

function deviceValue(driver: string, device: Device): CelValue {
  const fields = new Map<string, CelValue>([
    ['driver', driver],
    ['allowMultipleAllocations', device.allowMultipleAllocations ?? false],
    ['attributes', byDomain(device.attributes, driver, attributeValue)],
    ['capacity', byDomain(device.capacity, driver, ({ value }) => quantityValue(value))],
  ]);
  return new FieldsObject(deviceType, fields);
}

/** Throws an error with Kubernetes' message if the expression fails for this device. */
export type DeviceSelects = (driver: string, device: Device) => boolean;

const selectsBy =
  (program: Program): DeviceSelects =>
  (driver, device) => {
    const outcome = evaluate(program, { device: deviceValue(driver, device) });
    if ('error' in outcome) throw new Error(`CEL runtime error: ${outcome.error.message}`);
    if (typeof outcome.value !== 'boolean') throw new Error('CEL runtime error: the result is not a bool');
    return outcome.value;
  };

/** Returns the program, or Kubernetes' message that says why the expression is invalid. */
export function compileSelector(expression: string): Program | string {
  const compiled = compile(expression, environment);
  if ('error' in compiled) return refusalText(compiled);
  const { type } = compiled;
  if (type.kind === 'bool' || type.kind === 'dyn') return compiled;
  return `must evaluate to bool or the unknown type, not ${type.toString()}`;
}

/** Compiles a selector. Throws if it is invalid. */
export function deviceSelector(expression: string): DeviceSelects {
  const compiled = compileSelector(expression);
  if (typeof compiled === 'string') throw new Error(`CEL compile error: ${compiled}`);
  return selectsBy(compiled);
}
