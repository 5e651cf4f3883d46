import { QuantityError, parseQuantity, unitsOf } from '../../../api/meta/quantity.ts';
import { ConfigurationError, goDurationOf } from '../configuration/field-kinds.ts';
import { fields, type KubeletSettings } from '../configuration/fields.ts';

/** The resource of each eviction signal, and the node condition that is set when the resource is low. */
export const signals = {
  'memory.available': { resource: 'memory', condition: 'MemoryPressure' },
  'nodefs.available': { resource: 'ephemeral-storage', condition: 'DiskPressure' },
  'nodefs.inodesFree': { resource: 'inodes', condition: 'DiskPressure' },
  'imagefs.available': { resource: 'ephemeral-storage', condition: 'DiskPressure' },
  'imagefs.inodesFree': { resource: 'inodes', condition: 'DiskPressure' },
  'containerfs.available': { resource: 'ephemeral-storage', condition: 'DiskPressure' },
  'containerfs.inodesFree': { resource: 'inodes', condition: 'DiskPressure' },
  'pid.available': { resource: 'pids', condition: 'PIDPressure' },
} as const;

export type Signal = keyof typeof signals;
export type PressureType = (typeof signals)[Signal]['condition'];

/** An amount, or a share of the capacity. */
export type ThresholdValue = { readonly amount: number; readonly text: string } | { readonly share: number };

export interface Threshold {
  readonly signal: Signal;
  /** evictions begin below this value */
  readonly value: ThresholdValue;
  /** how long the signal must stay below a soft threshold before an eviction; 0 for a hard threshold */
  readonly graceMs: number;
  readonly isSoft: boolean;
  /** evictions continue until the signal is this far above the threshold */
  readonly minimumReclaim: ThresholdValue | undefined;
}

function signalOf(field: string, name: string): Signal {
  if (Object.hasOwn(signals, name)) return name as Signal;
  throw new ConfigurationError(`${field}: unsupported eviction signal ${name}`);
}

/** Returns undefined for 0, which turns a threshold off. */
function valueOf(field: string, text: string): ThresholdValue | undefined {
  const share = /^(\d+(?:\.\d+)?)%$/.exec(text)?.[1];
  if (Number(share) > 100) throw new ConfigurationError(`${field}: ${text} is more than 100%`);
  if (share !== undefined) return Number(share) === 0 ? undefined : { share: Number(share) / 100 };
  try {
    const amount = Number(unitsOf(parseQuantity(text)));
    if (amount >= 0) return amount === 0 ? undefined : { amount, text };
  } catch (error) {
    if (!(error instanceof QuantityError)) throw error;
  }
  throw new ConfigurationError(`${field}: ${JSON.stringify(text)} is neither a size nor a percentage`);
}

/** Throws a ConfigurationError for invalid thresholds. */
export function thresholdsOf(settings: KubeletSettings): Threshold[] {
  const { evictionHard, evictionSoft, evictionSoftGracePeriod, evictionMinimumReclaim } = settings;
  for (const [field, list] of Object.entries({ evictionSoftGracePeriod, evictionMinimumReclaim })) {
    // Kubernetes also knows the signal allocatableMemory.available, which has no threshold here
    for (const name of Object.keys(list)) if (name !== 'allocatableMemory.available') signalOf(field, name);
  }
  const hard = settings.mergeDefaultEvictionSettings
    ? { ...fields.evictionHard.fallback, ...evictionHard }
    : evictionHard;
  const read = (field: string, list: Readonly<Record<string, string>>, isSoft: boolean): Threshold[] =>
    Object.entries(list).flatMap(([name, text]) => {
      const signal = signalOf(field, name);
      // as in Kubernetes, 100% turns a threshold off, just like 0
      const value = text === '100%' ? undefined : valueOf(`${field}.${name}`, text);
      const grace = evictionSoftGracePeriod[name];
      if (isSoft && grace === undefined) {
        throw new ConfigurationError(`grace period must be specified for the soft eviction threshold ${name}`);
      }
      const reclaim = evictionMinimumReclaim[name];
      return value === undefined
        ? []
        : [
            {
              signal,
              value,
              isSoft,
              graceMs: isSoft ? goDurationOf(`evictionSoftGracePeriod.${name}`, grace) : 0,
              minimumReclaim: reclaim === undefined ? undefined : valueOf(`evictionMinimumReclaim.${name}`, reclaim),
            },
          ];
    });
  return [...read('evictionHard', hard, false), ...read('evictionSoft', evictionSoft, true)];
}

/** Returns the value as an amount in the signal's unit. */
export const amountIn = (value: ThresholdValue, capacity: number): number =>
  'amount' in value ? value.amount : capacity * value.share;
