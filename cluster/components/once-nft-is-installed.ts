import { systemClock } from '../../base/clock.ts';
import { hasNft } from '../../node/proxy/nftables/nft.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';

const checkMs = 5000;

/** If nft is missing, calls `act` once the user has installed it. */
export function onceNftIsInstalled(act: () => void): Part {
  if (hasNft()) return { name: 'wait for nft', stop: () => Promise.resolve() };
  const cancel = systemClock.every(checkMs, () => {
    if (!hasNft()) return;
    cancel();
    act();
  });
  return { name: 'wait for nft', stop: () => Promise.resolve(cancel()) };
}
