/** While the alarm CORRUPT names a replica, no change of members may make its data that of the majority. */
import { UserError } from '../../base/user-error.ts';
import { type Layout, everyPlace } from '../state/layout/layout.ts';
import { damagesOf } from './lost-replicas.ts';
import { missingMajority } from './majority.ts';
import { StoreAdmin } from './store-admin.ts';

const askTimeoutMs = 5000;

/** Throws if a sound replica would go while one that differs is still a member. `leaving` is in order of removal. */
export async function refuseLosingSoundData(layout: Layout, leaving: readonly string[]): Promise<void> {
  const damages = damagesOf(layout);
  let differing = (await new StoreAdmin(layout).differing(everyPlace(layout))).map(({ name }) => name);
  for (const name of leaving) {
    const [first] = differing;
    if (first !== undefined && !differing.includes(name) && !(name in damages))
      throw new UserError(
        `the data of ${first} differs from that of the others. First run \`kuorum replace ${first}\``,
      );
    differing = differing.filter((each) => each !== name);
  }
}

/** Like `refuseLosingSoundData`, before anything has changed. If the store does not answer, the steps check later. */
export async function checkRemovals(layout: Layout, leaving: readonly string[]): Promise<void> {
  if (leaving.length === 0 || missingMajority(layout) !== undefined) return;
  const differing = await new StoreAdmin(layout, askTimeoutMs).differing(everyPlace(layout)).catch(() => []);
  if (differing.length > 0) await refuseLosingSoundData(layout, leaving);
}

/** A new member copies the leader's data, so the leader must not be a member whose data differs. */
export async function leadWithSoundData(layout: Layout): Promise<void> {
  const admin = new StoreAdmin(layout);
  const places = everyPlace(layout);
  const differing = await admin.differing(places);
  const sound = places.filter((each) => !differing.includes(each));
  if (differing.length > 0) await admin.handOver(sound.map(({ peerUrl }) => peerUrl));
}
