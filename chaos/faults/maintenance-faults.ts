import { sleep } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { StoreClient } from '../cluster/store-client.ts';
import { arm } from './disk-faults.ts';
import { NotNowError, victimOf } from './injector.ts';
import type { Inject, Strike } from './injector.ts';

const callTimeoutMs = 20_000;
const killDelayMsMax = 60;

interface Maintenance {
  /** the fault point inside it */
  readonly point: string;
  /** resolves with the details for the report */
  run(client: StoreClient, strike: Strike): Promise<string>;
}

/** Compacts up to the last revision that the watch on all keys has seen, because that watch must miss nothing. */
const compaction: Maintenance = {
  point: 'compactBeforeSetFinishedCompact',
  async run(client, { load }) {
    const revision = load.truth.lastRevision;
    if (revision === 0) throw new NotNowError('no client has written yet');
    await client.call('KV/Compact', { revision, physical: true }, callTimeoutMs);
    return `to revision ${revision}`;
  },
};

const defragmentation: Maintenance = {
  point: 'defragBeforeCopy',
  async run(client) {
    await client.call('Maintenance/Defragment', {}, callTimeoutMs);
    return 'its database';
  },
};

async function runAtVictim(maintenance: Maintenance, strike: Strike): Promise<string> {
  const client = new StoreClient(strike.cluster.layout, strike.cluster.place(victimOf(strike)));
  try {
    // connect first, so that a kill does not come during the handshake
    await client.call('Maintenance/Status', {}, callTimeoutMs);
    return await maintenance.run(client, strike);
  } finally {
    client.close();
  }
}

const undisturbed =
  (maintenance: Maintenance): Inject =>
  async (strike) => {
    const detail = await runAtVictim(maintenance, strike).catch((error: unknown) => {
      throw new NotNowError(messageOf(error)); // another fault may have taken the leader
    });
    return { detail, heal: async () => undefined };
  };

/** Kills the replica inside the work: at its fault point, or while the fault point lets it go on after a moment. */
const crashing =
  (maintenance: Maintenance): Inject =>
  async (strike) => {
    const { cluster, planned } = strike;
    const { point } = maintenance;
    const victim = victimOf(strike);
    const delayMs = Math.round(Math.max(0, 2 * planned.strength - 1) * killDelayMsMax);
    const hitsBefore = await cluster.faultHits(victim, point).catch(() => 0);
    await arm(strike, victim, point, delayMs === 0 ? 'panic' : '1*sleep(1)');
    cluster.expectEnd(victim);
    let isOver = false;
    const work = runAtVictim(maintenance, strike).catch(() => {});
    void work.then(() => (isOver = true));
    const hasPassed = async (): Promise<boolean> =>
      isOver || (await cluster.faultHits(victim, point).catch(() => Infinity)) > hitsBefore;
    while (!(await hasPassed())) await sleep(1);
    await sleep(delayMs);
    const isInside = delayMs === 0 ? await cluster.ended(victim, 1000) : !isOver;
    await cluster.kill(victim);
    await work;
    return {
      detail: isInside ? `${delayMs === 0 ? 'at' : `${delayMs} ms after`} ${point}` : 'after the call',
      heal: async () => {
        cluster.start(victim);
        return undefined;
      },
    };
  };

export const compact = undisturbed(compaction);
export const defragment = undisturbed(defragmentation);
export const crashInCompaction = crashing(compaction);
export const crashInDefragmentation = crashing(defragmentation);
