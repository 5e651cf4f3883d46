/** Copies JSON values. It copies only own properties, so that keys such as `__proto__` stay plain data. */
export function clone<T>(value: T): T {
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return value.map((item: unknown) => clone(item)) as T;
  const copy: Record<string, unknown> = {};
  for (const key of Object.keys(value)) setOwn(copy, key, clone((value as Record<string, unknown>)[key]));
  return copy as T;
}

/** Sets an own property, even for the key `__proto__`, for which an assignment would change the prototype. */
export function setOwn(target: Record<string, unknown>, key: string, value: unknown): void {
  if (key === '__proto__') {
    Object.defineProperty(target, key, { value, writable: true, enumerable: true, configurable: true });
  } else target[key] = value;
}

/** Returns the key's own value, never an inherited one. */
export const getOwn = <T>(target: Readonly<Record<string, T>> | undefined, key: string): T | undefined =>
  target !== undefined && Object.hasOwn(target, key) ? target[key] : undefined;
