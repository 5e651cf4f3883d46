/**
 * How long kubelets may cache a Secret or ConfigMap, depending on the number of nodes.
 * The ranges overlap so that adding and removing one node does not make the TTL flap.
 */
const steps = [
  { nodesMin: 0, nodesMax: 100, ttlSeconds: 0 },
  { nodesMin: 90, nodesMax: 500, ttlSeconds: 15 },
  { nodesMin: 450, nodesMax: 1_000, ttlSeconds: 30 },
  { nodesMin: 900, nodesMax: 2_000, ttlSeconds: 60 },
  { nodesMin: 1_800, nodesMax: Infinity, ttlSeconds: 300 },
] as const;

/**
 * Chooses the TTL from the number of nodes, with hysteresis:
 *
 *     95 nodes, then 101      0 s, then 15 s
 *     95 nodes again          15 s, until there are fewer than 90
 */
export class TtlSteps {
  #step = 0;

  ttlSeconds(nodes: number): number {
    while (nodes > at(this.#step).nodesMax) this.#step++;
    while (nodes < at(this.#step).nodesMin) this.#step--;
    return at(this.#step).ttlSeconds;
  }
}

const at = (step: number): (typeof steps)[number] => steps[step] ?? steps[0];
