import type { PodSpec } from '../types/core-v1.ts';
import { allContainers } from './containers.ts';

const stopSignals = (spec: PodSpec | undefined): boolean =>
  allContainers({ spec }).some((container) => container.lifecycle?.stopSignal !== undefined);

/** Removes `lifecycle.stopSignal`, whose feature gate is always off, unless the old spec already uses the field. */
export function dropStopSignals(spec: PodSpec, old: PodSpec | undefined): void {
  if (!stopSignals(old)) {
    for (const container of allContainers({ spec })) {
      const { lifecycle } = container;
      if (lifecycle?.stopSignal === undefined) continue;
      delete lifecycle.stopSignal;
      if (Object.keys(lifecycle).length === 0) delete container.lifecycle;
    }
  }
}
