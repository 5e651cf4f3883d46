import { sleep } from '../../base/clock.ts';
import type { StatusResponse } from '../../wire/proto/etcd-types.ts';
import { StoreClient } from '../cluster/store-client.ts';
import { arm } from './disk-faults.ts';
import { NotNowError, victimOf, notNow, type Inject, type InjectionContext } from './injector.ts';

const callTimeoutMs = 20_000;
const killDelayMsMax = 30;
const writeBehindMs = 3000;

interface Maintenance {
  /** the fault point at which a member can crash during this operation */
  readonly point: string;
  /** resolves with the details for the report */
  run(client: StoreClient, injection: InjectionContext): Promise<string>;
}

/**
 * Compacts only up to the last revision that the checker's watch (`load.truth`) has seen, because that watch must not
 * miss any event.
 */
const compaction: Maintenance = {
  point: 'compactBeforeSetFinishedCompact',
  async run(client, { load }) {
    const status = (): Promise<StatusResponse> => client.call('Maintenance/Status', {}, callTimeoutMs);
    const revision = load?.truth.lastRevision ?? (await status()).header?.revision ?? 0;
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

/**
 * Runs the maintenance operation on the replica that the fault targets. Calls `onSent` just before the operation's
 * request is sent.
 */
async function runAtVictim(
  maintenance: Maintenance,
  injection: InjectionContext,
  onSent = (): void => {},
): Promise<string> {
  const client = new StoreClient(injection.cluster.layout, injection.cluster.place(victimOf(injection)));
  try {
    // open the connection with a Status call first, so that a kill by `onSent` does not hit the handshake
    await client.call('Maintenance/Status', {}, callTimeoutMs).finally(onSent);
    return await maintenance.run(client, injection);
  } finally {
    client.close();
  }
}

const undisturbed =
  (maintenance: Maintenance): Inject =>
  async (injection) => {
    const detail = await runAtVictim(maintenance, injection).catch(notNow);
    return { detail, heal: async () => undefined };
  };

/** Crashes the replica at the fault point, and returns the details for the report. */
async function crashAtPoint(maintenance: Maintenance, injection: InjectionContext): Promise<string> {
  const { cluster } = injection;
  await runAtVictim(maintenance, injection).catch(() => {});
  // the crash may come after the response, because the member responds first and writes its database later
  const isHit = await cluster.ended(victimOf(injection), writeBehindMs);
  await cluster.kill(victimOf(injection));
  return `${isHit ? 'at' : 'did not reach'} ${maintenance.point}`;
}

/** Kills the replica just after the maintenance request is sent, and returns the details for the report. */
async function killSoon(maintenance: Maintenance, injection: InjectionContext): Promise<string> {
  const delayMs = Math.round(injection.scheduled.pick * killDelayMsMax);
  let killed: Promise<void> | undefined;
  const kill = (): void => void (killed = sleep(delayMs).then(() => injection.cluster.kill(victimOf(injection))));
  const answer = await runAtVictim(maintenance, injection, kill).catch(() => undefined);
  await killed;
  return answer === undefined ? `SIGKILL ${delayMs} ms into the call` : 'SIGKILL just after the answer';
}

const crashing =
  (maintenance: Maintenance): Inject =>
  async (injection) => {
    const { cluster, scheduled } = injection;
    const victim = victimOf(injection);
    // older versions lack the fault points
    const usesPoint = scheduled.strength < 0.5 && !cluster.runsOtherVersion(victim);
    if (usesPoint) await arm(injection, victim, maintenance.point, 'panic');
    cluster.expectEnd(victim);
    return {
      detail: await (usesPoint ? crashAtPoint : killSoon)(maintenance, injection),
      heal: () => cluster.start(victim),
    };
  };

export const compact = undisturbed(compaction);
export const defragment = undisturbed(defragmentation);
export const crashInCompaction = crashing(compaction);
export const crashInDefragmentation = crashing(defragmentation);
