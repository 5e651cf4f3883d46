import { seededRandom, type Random } from '../../base/random.ts';

/** Hashes seed and name (FNV-1a and a final mix), so that similar inputs give unrelated random streams. */
function mixed(seed: number, name: string): number {
  let hash = 0x811c9dc5;
  const text = `${seed}/${name}`;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** Returns a separate random stream per `name`, so that an extra draw in one component does not affect the others. */
export const randomStream = (seed: number, name: string): Random => seededRandom(mixed(seed, name));

/** Returns an exponentially distributed random number: most results are small, and a few are far greater. */
export const randomExponential = (random: Random, mean: number): number => -Math.log(1 - random.next()) * mean;

export const chance = (random: Random, probability: number): boolean => probability > 0 && random.next() < probability;
