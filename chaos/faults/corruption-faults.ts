import {
  appendFileSync,
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { recordHeaderBytes, segmentHeaderBytes } from '../../raft/runtime/wal/record.ts';
import { recordsEnd } from '../../raft/runtime/wal/segment-scan.ts';
import { snapshotCount } from '../cluster/chaos-cluster.ts';
import { bytesOf } from '../../check/wire.ts';
import { arm } from './disk-faults.ts';
import { NotNowError, othersThan, victimOf, type Inject, type Injected, type InjectionContext } from './injector.ts';
import { resetLinks } from './network-faults.ts';
import { callMember, describeMember } from '../../cluster/cluster.ts';
import { callEtcd } from '../../store/etcd/client/call-etcd.ts';
import { until } from '../waits.ts';

/** How long a member that was started with a damaged file has to exit or to answer. */
const startMs = 60_000;
const putMs = 2000;
/** The time limit for writing until a member needs a snapshot. */
const lagMs = 30_000;
/** How long to wait for that snapshot. None comes if the leader keeps its log for the recipient of an earlier one. */
const snapshotMs = 15_000;
/** The time limit for replacing a damaged member. It allows for a leader election among the other members. */
const healingMs = 60_000;

function newest(dir: string, suffix: string): string {
  const names = existsSync(dir) ? readdirSync(dir).filter((name) => name.endsWith(suffix)) : [];
  const last = names.sort().at(-1);
  if (last === undefined) throw new NotNowError(`no ${suffix} file in ${dir}`);
  return join(dir, last);
}

function flip(file: string, at: number, bit: number): void {
  const handle = openSync(file, 'r+');
  try {
    const byte = Buffer.alloc(1);
    readSync(handle, byte, 0, 1, at);
    byte[0] = byte[0]! ^ (1 << bit);
    writeSync(handle, byte, 0, 1, at);
  } finally {
    closeSync(handle);
  }
}

const namesFileAndOffset = (logTail: string, file: string): boolean =>
  logTail.includes(basename(file)) && /corrupt at byte \d+/.test(logTail);

/**
 * Writes until the leader has compacted the entries that the cut-off victim needs next. That takes seconds however fast
 * we write, because a member compacts its log only after the periodic sync of its database.
 */
async function writePastSnapshots({ cluster, victims }: InjectionContext): Promise<void> {
  const others = othersThan(cluster, victims).map((name) => cluster.place(name));
  let wantedIndex: number | undefined;
  await until(async () => {
    for (const place of others) {
      const member = await describeMember(cluster.layout, place).catch(() => undefined);
      if (member?.role !== 'leader') continue;
      wantedIndex ??= member.commitIndex + snapshotCount;
      if (member.snapshotIndex > wantedIndex) return true;
      await callMember(cluster.layout, place, async (client) => {
        // one after another, because concurrent writes share an entry
        for (let index = member.commitIndex; index <= wantedIndex!; index++)
          await callEtcd(client, 'KV/Put', { key: bytesOf('filler') }, putMs);
      }).catch(() => {}); // the leader may have changed
    }
    return false;
  }, lagMs);
}

/**
 * Stops a member while it has a snapshot file on disk. The file exists only until the member has loaded the snapshot.
 * So we disconnect the member until it needs a snapshot, and kill the member before it loads the one that it receives.
 */
async function killBeforeSnapshotLoad(injection: InjectionContext, victim: string): Promise<void> {
  const { cluster } = injection;
  await arm(injection, victim, 'raftBeforeApplySnap', 'panic');
  cluster.expectEnd(victim);
  // not `partition`, whose connections would deliver the missed entries afterwards
  const cut = await resetLinks(injection);
  await writePastSnapshots(injection);
  await cut.heal();
  if (!(await cluster.ended(victim, snapshotMs))) await cluster.kill(victim);
}

/**
 * Stops a member and damages its newest file in `folder`. If there is no such file yet, restarts the member and throws
 * NotNowError.
 */
async function damageStopped(
  injection: InjectionContext,
  folder: 'wal' | 'snap',
  damage: (file: string, victim: string) => Injected,
): Promise<Injected> {
  const { cluster } = injection;
  const victim = victimOf(injection);
  const dir = join(cluster.place(victim).dir, 'raft', folder);
  if (folder === 'snap') await killBeforeSnapshotLoad(injection, victim);
  else {
    newest(dir, '.wal');
    await cluster.kill(victim);
  }
  try {
    return damage(newest(dir, `.${folder}`), victim);
  } catch (error) {
    cluster.start(victim);
    throw error;
  }
}

/** Starts a member with a damaged file. Resolves with true if it exits, and with false if it answers or hangs. */
async function refusesToStart({ cluster }: InjectionContext, victim: string): Promise<boolean> {
  cluster.start(victim);
  cluster.expectEnd(victim);
  await until(() => !cluster.isRunning(victim) || cluster.answers(victim), startMs);
  return !cluster.isRunning(victim);
}

interface Damage {
  /** describes the damage, such as `a bit of it is flipped` */
  readonly what: string;
  readonly undo: () => void;
  /** true if the member cannot start without the file */
  readonly isNeeded: boolean;
}

/**
 * Starts the member with the damaged file, and checks that it exits and logs the file and offset. Then undoes the
 * damage and restarts the member. If the check fails, returns a description of the problem.
 */
export async function healDamaged(injection: InjectionContext, file: string, { what, undo, isNeeded }: Damage) {
  const { cluster } = injection;
  const victim = victimOf(injection);
  const refused = await refusesToStart(injection, victim);
  const logTail = cluster.logTail(victim, 20);
  // a member that runs without the file may already have a sound one of the same name from its leader
  if ((refused || isNeeded) && existsSync(file)) undo();
  if (!refused) {
    cluster.cancelExpectedEnd(victim);
    return isNeeded ? `${victim} started from ${file} though ${what}` : undefined;
  }
  cluster.start(victim);
  return namesFileAndOffset(logTail, file)
    ? undefined
    : `${victim} exited without logging the name and the damaged offset of ${file}, though ${what}: ${logTail}`;
}

const flipped = 'a bit of it is flipped';

/** Flips a bit of the byte at offset `at`. The fault's number chooses the bit. */
function flipAt({ scheduled }: InjectionContext, file: string, at: number): { detail: string; undo: () => void } {
  const bit = scheduled.number % 8;
  flip(file, at, bit);
  return { detail: `bit ${bit} of byte ${at} of ${basename(file)}`, undo: () => flip(file, at, bit) };
}

/**
 * Flips a bit in an acknowledged record in the middle of the log, with intact records after it. A crash cannot cause
 * such damage.
 */
function flipInLog(injection: InjectionContext, file: string): ReturnType<typeof flipAt> {
  const lastSound = Math.floor(recordsEnd(file, readFileSync(file)) / 2);
  if (lastSound < segmentHeaderBytes + 2 * recordHeaderBytes) throw new NotNowError(`${file} is too short`);
  const at = segmentHeaderBytes + Math.floor(injection.scheduled.strength * (lastSound - segmentHeaderBytes));
  return flipAt(injection, file, at);
}

export const flippedLog: Inject = (injection) =>
  damageStopped(injection, 'wal', (file) => {
    const { detail, undo } = flipInLog(injection, file);
    return { detail, heal: () => healDamaged(injection, file, { what: flipped, undo, isNeeded: true }) };
  });

/** Damages the write-ahead log and does not restore it, so the replica must join as a new member. */
export const lastingDamage: Inject = async (injection) => {
  const { cluster } = injection;
  if (cluster.runsOtherVersion(victimOf(injection))) throw new NotNowError('the --mix-with version might lack healing');
  return damageStopped(injection, 'wal', (file, victim) => ({
    detail: flipInLog(injection, file).detail,
    heal: async () => {
      if (!(await refusesToStart(injection, victim))) return `${victim} started from ${file} though ${flipped}`;
      const deadline = systemClock.monotonicMs() + healingMs;
      for (;;) {
        const obstacle = await cluster.heal(victim).catch(messageOf);
        if (obstacle === undefined)
          return cluster.isRunning(victim) ? undefined : `${victim} did not report its damage, so it was not replaced`;
        if (systemClock.monotonicMs() > deadline) return `${victim} did not heal: ${obstacle}`;
        await sleep(500);
      }
    },
  }));
};

/**
 * Flips a bit in a snapshot. If the member's database is newer than the snapshot, the member does not need the file and
 * may start.
 */
export const flippedSnapshot: Inject = (injection) =>
  damageStopped(injection, 'snap', (file) => {
    const { detail, undo } = flipAt(injection, file, Math.floor(injection.scheduled.strength * statSync(file).size));
    return { detail, heal: () => healDamaged(injection, file, { what: flipped, undo, isNeeded: false }) };
  });

/**
 * Truncates a snapshot. A crash cannot cause this, because the file gets its final name only when it is complete and
 * durable.
 */
export const tornSnapshot: Inject = (injection) =>
  damageStopped(injection, 'snap', (file) => {
    const bytes = readFileSync(file);
    const kept = Math.floor(injection.scheduled.strength * bytes.length);
    truncateSync(file, kept);
    const undo = (): void => writeFileSync(file, bytes);
    return {
      detail: `${kept} of ${bytes.length} bytes of ${basename(file)} are left`,
      heal: () => healDamaged(injection, file, { what: 'it is truncated', undo, isNeeded: false }),
    };
  });

/** Leaves an incomplete record, as a crash during a write does. The member must repair its log without help. */
export const tornLog: Inject = (injection) =>
  damageStopped(injection, 'wal', (file, victim) => {
    const bytes = readFileSync(file);
    if (bytes.length < segmentHeaderBytes + recordHeaderBytes) throw new NotNowError(`${file} is too short`);
    const record = recordHeaderBytes + bytes.readUInt32LE(segmentHeaderBytes + 4);
    const torn = 1 + Math.floor(injection.scheduled.strength * (record - 1));
    truncateSync(file, recordsEnd(file, bytes));
    appendFileSync(file, bytes.subarray(segmentHeaderBytes, segmentHeaderBytes + torn));
    return { detail: `${torn} of a record's ${record} bytes`, heal: () => injection.cluster.start(victim) };
  });
