/**
 * Handles a `kuorum recover` that ran while the majority was alive but unreachable. link/conflicts.ts decides which
 * side stops.
 */
import { rfc3339, systemClock } from '../../base/clock.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { haltFileOf, isVoting, linkFileOf, otherMachines, readLinkFile } from '../state/config/machine-table.ts';
import type { Machine } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { answerToRecovery } from '../link/conflicts.ts';
import { isServing } from '../members/status/machine-report.ts';
import type { Host } from './admission.ts';

const servedFileOf = ({ dataDir }: Layout): string => linkFileOf(dataDir, 'served');

/**
 * While a machine with a replica is unreachable, records when the cluster last served requests. If that machine runs
 * `kuorum recover` meanwhile, the record shows that the majority was not lost.
 */
export async function noteServing({ layout, link }: Host): Promise<void> {
  const isAway = (machine: Machine): boolean => machine.replicas.length > 0 && !link.isUp(machine);
  if (layout().replicas.length === 0 || !link.table.machines.some(isAway)) return;
  if (await isServing(layout())) writeWholeSync(servedFileOf(layout()), String(systemClock.nowMs()));
}

const servedAgoMs = (layout: Layout): number =>
  systemClock.nowMs() - (readLinkFile<number>(servedFileOf(layout)) ?? -Infinity);

const toKeep = ({ dataDir }: Layout, others: string): string =>
  `The data on this machine is unchanged. To continue with it, run \`kuorum reset\` on ${others}, which deletes the data there. ` +
  `Then delete ${haltFileOf(dataDir)}, and run \`kuorum up\`. If this machine has no majority, also run \`kuorum recover\``;

/**
 * Responds to `sender`'s claim that a recovery has removed this machine. Throws if it is not yet clear which side must
 * stop.
 */
export async function answerRecovery({ layout, link }: Host, sender: Machine, recoveredAgoMs: number): Promise<void> {
  if (layout().replicas.length === 0) return;
  const news = { recoveredAgoMs, servedAgoMs: servedAgoMs(layout()), isFromReplica: sender.replicas.length > 0 };
  // old members that restart after the recovery could form a majority again, but must not overrule the recovery. So
  // this machine counts as serving only if it has served since the recovery, or its link process started before it
  const mayServe = news.servedAgoMs < recoveredAgoMs || link.ageMs > recoveredAgoMs;
  const answer = answerToRecovery({ ...news, isServing: mayServe && (await isServing(layout())) });
  if (answer === 'overrule') return link.overrule(sender);
  if (answer === 'wait') throw new Error(`${sender.name} reports a recovery, but the majority has served since then`);
  const at = rfc3339(systemClock.nowMs() - recoveredAgoMs);
  link.halt(
    `this machine was removed from the cluster by \`kuorum recover\` on ${sender.name} at ${at}, and has stopped. ` +
      `\`kuorum reset\` deletes its data; then it can join again. ${toKeep(layout(), sender.name)}`,
  );
}

/** Stops this machine after a mistaken `kuorum recover`: machine `name` reports that the majority is still serving. */
export function yieldToMajority({ layout, link }: Host, name: string): void {
  // keep running if the recovered cluster has gained new voters, because it has its own majority then
  if (otherMachines(link.table).filter(isVoting).length > (layout().replicas.length > 0 ? 0 : 1)) return;
  link.halt(
    `this machine has stopped, because a \`kuorum recover\` split it off, and ${name} still serves with the majority. ` +
      `Each side lacks the other's writes since the recovery, so choose one. ${toKeep(layout(), 'the machines of the majority')}. ` +
      `To give up this side's writes instead, run \`kuorum machine remove\` for this machine on ${name}, run \`kuorum reset\` here, and join again`,
  );
}
