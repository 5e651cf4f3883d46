/** Validates JSON from other machines and untrusted clients. Each string and list has a maximum length. */
import { type Machine, type MachineTable, type Recovery, removedKeysMax } from '../state/config/machine-table.ts';
import { replicasMax } from '../state/layout/layout.ts';

export type Shape<T> = (value: unknown) => value is T;

export const text =
  (pattern: RegExp): Shape<string> =>
  (value): value is string =>
    typeof value === 'string' && pattern.test(value);

export const whole =
  (min: number, max: number): Shape<number> =>
  (value): value is number =>
    Number.isInteger(value) && (value as number) >= min && (value as number) <= max;

export const yesOrNo: Shape<boolean> = (value) => typeof value === 'boolean';

export const optional =
  <T>(shape: Shape<T>): Shape<T | undefined> =>
  (value): value is T | undefined =>
    value === undefined || shape(value);

export const list =
  <T>(item: Shape<T>, lengthMax: number): Shape<readonly T[]> =>
  (value): value is T[] =>
    Array.isArray(value) && value.length <= lengthMax && value.every((each) => item(each));

export const object =
  <T>(fields: { readonly [K in keyof T]: Shape<T[K]> }): Shape<T> =>
  (value): value is T =>
    typeof value === 'object' &&
    value !== null &&
    Object.entries<Shape<unknown>>(fields).every(([name, fits]) => fits((value as Record<string, unknown>)[name]));

export function checked<T>(shape: Shape<T>, value: unknown): T {
  if (shape(value)) return value;
  throw new Error('the message is invalid');
}

export const machinesMax = 50;

export const hostsMax = 16;

export const isCount = whole(0, Number.MAX_SAFE_INTEGER);
export const isPort = whole(1, 65_535);
/** 32 bytes in base64url */
export const isKey = text(/^[\w-]{43}$/);
export const isMachineName = text(/^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$/);
export const isHost = text(/^[\w.:-]{1,253}$/);

const isRecovery = object<Recovery>({ atMs: isCount, lost: list(isKey, removedKeysMax) });

export const isTable = object<MachineTable>({
  id: isKey,
  version: isCount,
  machines: list(
    object<Machine>({
      name: isMachineName,
      key: isKey,
      replicas: list(whole(1, replicasMax), replicasMax),
      nodes: list(whole(1, machinesMax), machinesMax),
      isLearner: yesOrNo,
      isFirst: yesOrNo,
    }),
    machinesMax,
  ),
  removed: list(isKey, removedKeysMax),
  recovery: optional(isRecovery),
});
