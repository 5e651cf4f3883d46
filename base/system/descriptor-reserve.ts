/**
 * Keeps clients from using up the file descriptors that a process needs for its store and its outgoing connections. The
 * kernel always allocates the lowest free descriptor. The process refuses new clients once that number reaches a
 * threshold, so all higher descriptors stay free for other uses.
 */
import { closeSync, openSync } from 'node:fs';
import type { Server, Socket } from 'node:net';
import { devNull } from 'node:os';
import { systemClock } from '../clock.ts';
import { procNumber } from './proc-number.ts';

/**
 * How many descriptors must be free to accept a client of each kind.
 * The reserve is smaller for the store's clients, so that an administrator can still reach the store.
 */
const reserves = { api: 256, store: 128 } as const;
/** If the process may open fewer files than this, the reserves shrink in proportion. */
const limitOfFullReserve = 512;
const reportPeriodMs = 10_000;

export type ClientKind = keyof typeof reserves;

/** Returns how many files this process may open; Infinity if the system does not report it. */
export const openFilesLimit = (): number => procNumber('/proc/self/limits', 'Max open files') ?? Infinity;

let limit: number | undefined;

function lowestFreeDescriptor(): number {
  try {
    const descriptor = openSync(devNull, 'r');
    closeSync(descriptor);
    return descriptor;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EMFILE' ? Infinity : 0;
  }
}

/** Returns an error message if one more connection of this kind would take a reserved descriptor. */
export function descriptorShortage(kind: ClientKind): string | undefined {
  limit ??= openFilesLimit();
  const reserve = reserves[kind] * Math.min(1, limit / limitOfFullReserve);
  if (lowestFreeDescriptor() < limit - reserve) return undefined;
  return `too many connections: this process may open only ${limit} files. Raise the limit with \`ulimit -n 65536\`, then restart the process`;
}

/** Closes new connections of the server while descriptors are scarce. Calls `report` at most every ten seconds. */
export function keepDescriptorReserve(server: Server, kind: ClientKind, report: (reason: string) => void): void {
  const accepting = server.listeners('connection');
  let reportedMs = -Infinity;
  server.removeAllListeners('connection').on('connection', (socket: Socket) => {
    const shortage = descriptorShortage(kind);
    if (shortage === undefined) {
      for (const accept of accepting) accept.call(server, socket);
      return;
    }
    socket.destroy();
    if (systemClock.monotonicMs() - reportedMs < reportPeriodMs) return;
    reportedMs = systemClock.monotonicMs();
    report(shortage);
  });
}
