/**
 * Spreads UDP flows over endpoints without per-flow state: the hash of a flow's source chooses a slot, and each slot
 * belongs to one endpoint. If an endpoint disappears, only its slots change, so all other flows keep their endpoints:
 *
 *     slot       0  1  2  3  4  5
 *     a, b, c    a  c  b  b  c  a
 *     a, b       a  a  b  b  b  a
 */
const slotsMin = 256;
const slotsMax = 4096;
/**
 * The minimum number of slots per endpoint, until `slotsMax` is reached. With fewer, some endpoints would get much more
 * traffic than others.
 */
const slotsEach = 16;

/** MurmurHash3's finalizer, which turns similar numbers into very different ones. */
function mixed(number: number): number {
  let hash = Math.imul(number ^ (number >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** FNV-1a, followed by `mixed` */
export function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return mixed(hash);
}

/** conntrack has 16 bits for a zone, and zone 0 is the default. */
const zonesMax = 65_535;

/** Returns the conntrack zone for UDP flows to `target`. */
export const zoneFor = (target: string): number => 1 + (hashOf(target) % zonesMax);

/** Returns the number of slots. Changing it remaps all flows, so it grows only in large steps: 256, 1024, 4096. */
export function slotCount(endpoints: number): number {
  let count = slotsMin;
  while (count < endpoints * slotsEach && count < slotsMax) count *= 4;
  return count;
}

/** Returns an endpoint index for each slot. The endpoint with the highest hash for a slot wins (rendezvous hashing). */
export function slotOwners(endpoints: readonly string[], count = slotCount(endpoints.length)): number[] {
  const seeds = endpoints.map(hashOf);
  return Array.from({ length: count }, (_, slot) => {
    let best = 0;
    let highest = -1;
    for (const [index, seed] of seeds.entries()) {
      const weight = mixed(seed ^ Math.imul(slot + 1, 0x9e3779b1));
      if (weight > highest) {
        best = index;
        highest = weight;
      }
    }
    return best;
  });
}
