/** Builds this machine's status report, and asks the other machines for their reports. */
import { join } from 'node:path';
import { systemClock } from '../../../base/clock.ts';
import { longWaits } from '../../../base/time/long-wait.ts';
import { messageOf } from '../../../base/user-error.ts';
import { version } from '../../../base/version.ts';
import { haltOf, linkName, otherMachines, type Machine, type MachineTable } from '../../state/config/machine-table.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { readAddressFile } from '../../link/addresses.ts';
import { askLink } from '../../link/ask-link.ts';
import type { RemoteResult } from '../../link/remote-result.ts';
import { ensureIdentity } from '../../link/identity.ts';
import { addressFileOf } from '../../link/link.ts';
import { RefusalError, readAnswer, sendMessage } from '../../link/messages.ts';
import { dialMachine } from '../../link/port.ts';
import { refusedCopies, type RefusedCopy } from '../../link/twins.ts';
import { answeringMachines } from '../../processes/other-machines.ts';
import { apiReadiness } from './api-readiness.ts';
import { nodeStatus, replicaStatus, type NodeStatus, type ReplicaStatus } from './cluster-status.ts';
import { type KeyHashes, hasWaitingKeys, keysInUse, sharedSettingsOf } from './shared-settings.ts';

export interface MachineReport {
  readonly replicas: readonly ReplicaStatus[];
  readonly nodes: readonly NodeStatus[];
  /** absent if the machine runs an older version */
  readonly facts?: MachineFacts;
  /**
   * how far the reporting machine's clock is ahead of the asking machine's. This is a lower bound on the skew, because
   * any difference that network latency could explain is left out
   */
  readonly clockAheadMs?: number;
}

export interface MachineFacts {
  /** undefined for a release that does not record it */
  readonly version: string | undefined;
  readonly nowMs: number;
  readonly table: MachineTable;
  /** true if this machine is a worker and can reach a ready API server */
  readonly isServed: boolean;
  readonly copies: readonly RefusedCopy[];
  readonly settings: Readonly<Record<string, string>>;
  /** undefined on a worker */
  readonly keys: KeyHashes | undefined;
  readonly hasWaitingKeys?: boolean;
  /** the keys of the machines that this machine's link process reaches. Empty if that process is not ready */
  readonly answering?: readonly string[];
}

/** The answers of the other machines, indexed by `Machine.key`. */
export type Reports = ReadonlyMap<string, RemoteResult<MachineReport>>;

const dialMs = 3000;
const askMs = 8000;

/** True if a local API server is ready, which implies that the store has a quorum. A worker checks via its balancer. */
export async function isServing(layout: Layout): Promise<boolean> {
  const ports = layout.replicas.length > 0 ? layout.replicas.map(({ apiPort }) => apiPort) : [layout.config.port];
  return (await Promise.all(ports.map((port) => apiReadiness(layout, port)))).includes(undefined);
}

export const ownFacts = async (layout: Layout, isServed: boolean): Promise<MachineFacts> => ({
  version,
  table: layout.config.machines!,
  isServed,
  copies: refusedCopies(layout.dataDir),
  settings: sharedSettingsOf(layout),
  keys: layout.replicas.length > 0 ? await keysInUse(layout) : undefined,
  hasWaitingKeys: await hasWaitingKeys(layout),
  answering: answeringMachines(layout),
  nowMs: systemClock.nowMs(),
});

export async function ownReport(layout: Layout): Promise<MachineReport> {
  const replicas = await Promise.all(layout.replicas.map((replica) => replicaStatus(layout, replica)));
  const isServed = replicas.length === 0 && (await isServing(layout));
  return {
    replicas,
    nodes: layout.nodes.map((place) => nodeStatus(layout, place, undefined)),
    facts: await ownFacts(layout, isServed),
  };
}

const request = { service: 'status' };

/** Asks a machine directly, not through the link process. This works even if the local components are stopped. */
export async function askDirectly(
  { dataDir }: Layout,
  { key }: Pick<Machine, 'key'>,
  withinMs = dialMs,
): Promise<RemoteResult<MachineReport>> {
  const place = readAddressFile(addressFileOf(dataDir))?.addresses.find((each) => each.key === key);
  if (place === undefined) return { state: 'not asked', why: 'no address is known' };
  try {
    const socket = await dialMachine(await ensureIdentity(join(dataDir, linkName)), key, place, withinMs);
    sendMessage(socket, request);
    return { state: 'answered', answer: await readAnswer<MachineReport>(socket, askMs) };
  } catch (error) {
    return { state: error instanceof RefusalError ? 'refused' : 'no answer', why: messageOf(error) };
  }
}

async function askByLinkOrDirectly(layout: Layout, machine: Machine): Promise<RemoteResult<MachineReport>> {
  if (haltOf(layout.dataDir) !== undefined)
    return { state: 'not asked', why: 'not asked, because the machine that runs this command has left the cluster' };
  // prefer the link process, because it also reaches machines that accept no incoming connections
  if (!answeringMachines(layout).includes(machine.key)) return askDirectly(layout, machine);
  try {
    return { state: 'answered', answer: await askLink<MachineReport>(layout, machine, request, askMs) };
  } catch (error) {
    return { state: 'no answer', why: messageOf(error) };
  }
}

async function ask(layout: Layout, machine: Machine): Promise<RemoteResult<MachineReport>> {
  const fromMs = systemClock.nowMs();
  const asked = await askByLinkOrDirectly(layout, machine);
  if (asked.state !== 'answered' || asked.answer.facts === undefined) return asked;
  const { nowMs } = asked.answer.facts;
  const clockAheadMs = Math.max(0, nowMs - systemClock.nowMs()) + Math.min(0, nowMs - fromMs);
  return { ...asked, answer: { ...asked.answer, clockAheadMs } };
}

/** Asks the machines for their reports in parallel. The default is every machine except this one. */
export async function askMachines(layout: Layout, machines = otherMachines(layout.config.machines)): Promise<Reports> {
  return new Map(
    await Promise.all(
      machines.map(
        async (each) => [each.key, await longWaits.during(`machine ${each.name}`, ask(layout, each))] as const,
      ),
    ),
  );
}
