import { memoized } from '../../base/memoized.ts';
import type { Container, Pod } from '../types/core-v1.ts';
import { parseQuantity, QuantityError } from '../meta/quantity.ts';
import { parseDurationMs, settingsIn, simulationOf } from './simulation.ts';

/**
 * The CPU and memory usage that simulated containers report. It is set with annotations:
 *
 *     kuorum.dev/simulate: "cpu=250m memory=64Mi"   on a pod: each of its containers uses this much
 *     kuorum.dev/load: "cpu=2"                      on a Deployment or another owner: its ready pods share two CPUs
 *     cpu=100m..900m every=10m                      rises from 100m to 900m and falls again, once in ten minutes
 *
 *     900m        ▁▃▅▇█▇▅▃▁
 *     100m  ▁▁▁▁▁▁         ▁▁▁▁     low at 0 and 10 min, high at 5 min of wall-clock time, so all pods peak together
 */
export interface Use {
  /** billionths of a CPU */
  readonly nanoCores: number;
  readonly bytes: number;
}

export const loadAnnotation = 'kuorum.dev/load';

/** the default usage, roughly that of an idle server. It is not zero, because tools ignore pods that use nothing */
const idle: Use = { nanoCores: 1e6, bytes: 10 * 1024 * 1024 };
const periodMsDefault = 10 * 60_000;
const nano = 1e9;

const knownUnitsMax = 1_000;
/** Caches parsed quantities, because thousands of pods use the same few strings. */
const unitsIn = memoized(knownUnitsMax, readUnits);

/** Returns the quantity as a number of CPUs or bytes, or undefined for an invalid or negative one. */
function readUnits(text: string): number | undefined {
  try {
    const units = Number(parseQuantity(text).nano) / nano;
    return units >= 0 ? units : undefined;
  } catch (error) {
    if (error instanceof QuantityError) return undefined;
    throw error;
  }
}

/** An amount that is constant or oscillates. */
interface UsageCurve {
  readonly low: number;
  readonly high: number;
  readonly periodMs: number;
}

/** Reads `250m`, or `100m..900m` with its period. Undefined for other strings. */
export function parseCurve(text: string | undefined, every: string | undefined): UsageCurve | undefined {
  if (text === undefined) return undefined;
  const [low, high = text.includes('..') ? undefined : low] = text.split('..', 2).map(unitsIn);
  if (low === undefined || high === undefined) return undefined;
  return { low, high, periodMs: Math.max(1, parseDurationMs(every ?? '') || periodMsDefault) };
}

const amountAt = ({ low, high, periodMs }: UsageCurve, atMs: number): number =>
  periodMs === Infinity ? low : low + ((high - low) * (1 - Math.cos((2 * Math.PI * atMs) / periodMs))) / 2;

/** Returns the integral of `amountAt` from `fromMs` to `toMs`, with time in seconds. For CPUs, that is CPU seconds. */
function sumOver({ low, high, periodMs }: UsageCurve, fromMs: number, toMs: number): number {
  const seconds = (toMs - fromMs) / 1000;
  if (periodMs === Infinity) return low * seconds;
  const wave = (ms: number): number => (periodMs / 1000 / 2 / Math.PI) * Math.sin((2 * Math.PI * ms) / periodMs);
  return low * seconds + ((high - low) * (seconds - wave(toMs) + wave(fromMs))) / 2;
}

/** Returns the usage that an annotation sets, and omits values that it does not set. */
function useIn({ cpu, memory, every }: Readonly<Record<string, string>>, nowMs: number): Partial<Use> {
  const cores = parseCurve(cpu, every);
  const bytes = parseCurve(memory, every);
  return {
    ...(cores !== undefined && { nanoCores: amountAt(cores, nowMs) * nano }),
    ...(bytes !== undefined && { bytes: amountAt(bytes, nowMs) }),
  };
}

/**
 * Returns a container's usage counters as its runtime reports them. They are not capped by the container's limits, and
 * exclude its share of `kuorum.dev/load`.
 */
export function simulatedCounters(
  annotations: Readonly<Record<string, string>>,
  container: string,
  startedMs: number,
  nowMs: number,
): { readonly cpuNanoseconds: number; readonly bytes: number } {
  const { cpu, memory, every } = simulationOf(annotations, container);
  const { nanoCores: idleNanoCores } = idle;
  const cores = parseCurve(cpu, every) ?? { low: idleNanoCores / nano, high: idleNanoCores / nano, periodMs: Infinity };
  const bytes = parseCurve(memory, every);
  return {
    cpuNanoseconds: Math.round(sumOver(cores, startedMs, nowMs) * nano),
    bytes: Math.round(bytes === undefined ? idle.bytes : amountAt(bytes, nowMs)),
  };
}

/** Returns the total usage of all pods of a workload, from the text of its `kuorum.dev/load` annotation. */
export const loadIn = (text: string, nowMs: number): Partial<Use> => useIn(settingsIn(text), nowMs);

/** A container cannot use more than its limits. A limit of 0 means no limit. */
function limited({ resources }: Container, { nanoCores, bytes }: Use): Use {
  const { cpu, memory } = resources?.limits ?? {};
  const [cores, bytesMax] = [cpu, memory].map((limit) => (limit === undefined ? undefined : unitsIn(limit)));
  return {
    nanoCores: Math.round(Math.min(nanoCores, (cores || Infinity) * nano)),
    bytes: Math.round(Math.min(bytes, bytesMax || Infinity)),
  };
}

/**
 * Returns a running container's current usage. `share` is the pod's part of its owner's `kuorum.dev/load`, and is
 * attributed to the pod's first container.
 */
export function simulatedUse(pod: Pod, container: Container, nowMs: number, share: Partial<Use> = {}): Use {
  const own = useIn(simulationOf(pod.metadata?.annotations ?? {}, container.name), nowMs);
  const containerShare = container === pod.spec?.containers[0] ? share : {};
  const total = (field: keyof Use): number =>
    own[field] === undefined && containerShare[field] === undefined
      ? idle[field]
      : (own[field] ?? 0) + (containerShare[field] ?? 0);
  return limited(container, { nanoCores: total('nanoCores'), bytes: total('bytes') });
}
