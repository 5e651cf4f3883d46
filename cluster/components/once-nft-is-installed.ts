import { systemClock } from '../../base/clock.ts';
import { hasNft } from '../../node/proxy/nftables/nft.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';

const checkMs = 5000;

/** Polls until the user has installed nft, then calls `act`. If nft is already installed, `act` is never called. */
export function onceNftIsInstalled(act: () => void): Part {
  if (hasNft()) return { name: 'wait for nft', stop: () => Promise.resolve() };
  const cancel = systemClock.every(checkMs, () => {
    if (!hasNft()) return;
    cancel();
    act();
  });
  return { name: 'wait for nft', stop: () => Promise.resolve(cancel()) };
}
