import type { ResourceSlice } from '../../types/resource-v1.ts';

/** Keeps a pool's slices of the highest generation. Old slices remain for a while after a driver changes the pool. */
export function newestSlices(pool: readonly ResourceSlice[]): ResourceSlice[] {
  const generation = pool.reduce((max, { spec }) => Math.max(max, spec.pool.generation), -Infinity);
  return pool.filter(({ spec }) => spec.pool.generation === generation);
}
