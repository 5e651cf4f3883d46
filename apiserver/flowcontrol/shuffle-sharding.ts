import { createHash } from 'node:crypto';

/**
 * Returns the `handSize` distinct queues, out of `queues`, that a flow may use. A flow always gets the same ones.
 * Two flows rarely share all of them, so a flow that fills its queues does not block the others.
 *
 *     dealHand('tenant-a', 64, 4) → [17, 3, 40, 58]
 */
export function dealHand(flow: string, queues: number, handSize: number): number[] {
  const digest = createHash('sha256').update(flow).digest();
  let entropy = digest.readBigUInt64BE(0);
  const rest: number[] = [];
  for (let dealt = 0; dealt < Math.min(handSize, queues); dealt++) {
    const left = BigInt(queues - dealt);
    rest.push(Number(entropy % left));
    entropy /= left;
  }
  // a number n in `rest` means the nth queue among those not chosen yet, so skip the chosen ones to find that queue
  const hand: number[] = [];
  for (const card of rest) {
    let queue = card;
    for (const taken of [...hand].sort((a, b) => a - b)) if (taken <= queue) queue++;
    hand.push(queue);
  }
  return hand;
}
