import { namedAttribute } from '../../../api/kinds/resource/partition-attribute.ts';
import type { DeviceConstraint } from '../../../api/types/resource-v1.ts';
import type { OfferedDevice } from './device-pools.ts';

/**
 * Returns the attribute's value as a string that also encodes its type; undefined if the device lacks the attribute.
 */
function attributeOf({ device, slice }: OfferedDevice, name: string): string | undefined {
  const attribute = namedAttribute(slice.spec.driver, device, name);
  if (attribute === undefined) return undefined;
  const { string, int, bool, version } = attribute;
  const known = Object.entries({ string, int, bool, version }).find(([, value]) => value !== undefined);
  return known && JSON.stringify(known);
}

/** Checks whether a device satisfies a constraint, given the devices already chosen for the claim. */
export class ConstraintCheck {
  readonly #attribute: string;
  readonly #distinct: boolean;
  readonly #requests: ReadonlySet<string>;
  readonly #values: string[] = [];

  constructor({ matchAttribute, distinctAttribute, requests }: DeviceConstraint) {
    const attribute = matchAttribute ?? distinctAttribute;
    if (attribute === undefined) throw new Error('empty constraint (unsupported constraint type?)');
    this.#attribute = attribute;
    this.#distinct = matchAttribute === undefined;
    this.#requests = new Set(requests);
  }

  /**
   * Adds a chosen device, or returns false if it violates the constraint. `names` identifies the request that the
   * device is for: `['gpu']`, or `['gpu', 'gpu/large']` for a subrequest.
   */
  add(names: readonly string[], device: OfferedDevice): boolean {
    if (!this.#concerns(names)) return true;
    const value = this.valueFor(device);
    if (value === undefined) return false;
    if (this.#distinct ? this.#values.includes(value) : this.#values.some((other) => other !== value)) return false;
    this.#values.push(value);
    return true;
  }

  valueFor(device: OfferedDevice): string | undefined {
    return attributeOf(device, this.#attribute);
  }

  /** Undoes the last successful `add` for the request. */
  removeLast(names: readonly string[]): void {
    if (this.#concerns(names)) this.#values.pop();
  }

  #concerns(names: readonly string[]): boolean {
    return this.#requests.size === 0 || names.some((name) => this.#requests.has(name));
  }
}
