import { NotNowError, victimOf, notNow, type Inject, type Injected, type InjectionContext } from './injector.ts';

/** How long to wait for a member to exit. A graceful shutdown can take eight seconds, so this must be longer. */
const diskTimeoutMs = 12_000;

export const arm = (
  { cluster }: InjectionContext,
  victim: string,
  point: string,
  terms: string | undefined,
): Promise<void> => cluster.faultPoint(victim, point, terms).catch(notNow);

/** Postpones a fault that never triggered: the member tried no write, for example because it is cut off. */
async function withdraw(injection: InjectionContext, victim: string, point: string): Promise<never> {
  await arm(injection, victim, point, undefined).catch(() => {});
  if (injection.cluster.isRunning(victim)) injection.cluster.cancelExpectedEnd(victim);
  throw new NotNowError(`${victim} did not reach ${point}`);
}

/** Delays every fdatasync of the Raft log, until the fault is healed or the process restarts. */
export const slowDisk: Inject = async (injection) => {
  const victim = victimOf(injection);
  const ms = 100 + Math.round(injection.scheduled.strength * 900);
  await arm(injection, victim, 'walBeforeSync', `sleep(${ms})`);
  return {
    detail: `fdatasync takes ${ms} ms`,
    heal: () => arm(injection, victim, 'walBeforeSync', undefined).catch(() => {}),
  };
};

/** The disk refuses one write. The member must then log the cause and exit. */
const refusing =
  (code: string, expected: RegExp): Inject =>
  async (injection): Promise<Injected> => {
    const { cluster, scheduled } = injection;
    const victim = victimOf(injection);
    const point = scheduled.strength < 0.5 ? 'raftBeforeSave' : 'walBeforeSync';
    const hitsBefore = await cluster.faultHits(victim, point).catch(notNow);
    cluster.expectEnd(victim);
    await arm(injection, victim, point, `return("${code}")`);
    let ended = await cluster.ended(victim, diskTimeoutMs);
    const isHit = !ended && (await cluster.faultHits(victim, point).catch(() => hitsBefore)) > hitsBefore;
    if (isHit) ended = await cluster.ended(victim, diskTimeoutMs); // the write may have failed just now
    else if (!ended) return withdraw(injection, victim, point);
    const logTail = cluster.logTail(victim, 20);
    return {
      detail: `${code} at ${point}`,
      heal: async () => {
        if (!ended) {
          await cluster.kill(victim);
          cluster.start(victim);
          return `${victim} kept running after ${code} at ${point}, as if the write had succeeded`;
        }
        cluster.start(victim);
        return expected.test(logTail) ? undefined : `${victim} exited without logging that its disk failed: ${logTail}`;
      },
    };
  };

export const failingDisk = refusing('EIO', /input\/output error|EIO/);
export const fullDisk = refusing('ENOSPC', /no space left on device|ENOSPC/);

const crashPoints = ['raftBeforeSave', 'raftAfterSave', 'walBeforeSync', 'walAfterSync', 'beforeCommit', 'afterCommit'];

/**
 * Kills the member at a moment that matters for durability: just before or after it writes or syncs its log or its
 * database.
 */
export const crashAt: Inject = async (injection) => {
  const { cluster, scheduled } = injection;
  const victim = victimOf(injection);
  const point = crashPoints[Math.floor(scheduled.strength * crashPoints.length)]!;
  cluster.expectEnd(victim);
  await arm(injection, victim, point, 'panic');
  if (!(await cluster.ended(victim, diskTimeoutMs))) return withdraw(injection, victim, point);
  return { detail: point, heal: () => cluster.start(victim) };
};
