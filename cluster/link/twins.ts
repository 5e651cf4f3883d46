/** Finds and records twins: two machines that run with the same key, because one is a copy of the other. */
import { maybeReadJson } from '../../base/files/read-json.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { systemClock } from '../../base/clock.ts';
import { linkFileOf } from '../state/config/machine-table.ts';
import { interfaceHosts, type AddressFile } from './addresses.ts';
import type { Identity } from './identity.ts';
import { sendMessage } from './messages.ts';
import { dialMachine } from './port.ts';

/** A record that this machine refused a connection, because it came from a copy of a known machine. */
export interface RefusedCopy {
  /** the name of the machine that was copied */
  readonly of: string;
  readonly host: string;
  readonly atMs: number;
}

const dialMs = 2000;
const shownMs = 86_400_000;
const fileOf = (dataDir: string): string => linkFileOf(dataDir, 'copies.json');

export const refusedCopies = (dataDir: string): RefusedCopy[] =>
  ((maybeReadJson(fileOf(dataDir)) ?? []) as RefusedCopy[]).filter(({ atMs }) => systemClock.nowMs() - atMs < shownMs);

/** Records a refused connection from a copy of the machine named `of`. Keeps only the latest record per machine. */
export function noteCopy(dataDir: string, of: string, host: string): void {
  const others = refusedCopies(dataDir).filter((copy) => copy.of !== of);
  writeWholeSync(fileOf(dataDir), JSON.stringify([...others, { of, host, atMs: systemClock.nowMs() }]));
}

/**
 * Checks whether this machine is a copy: if another machine with the same key responds at one of this machine's former
 * addresses, returns that address. Call this function before this machine starts to listen.
 */
export async function findOriginal(identity: Identity, file: AddressFile): Promise<string | undefined> {
  const own = file.addresses.find(({ key }) => key === identity.key);
  const present = [...file.named, ...interfaceHosts()];
  const hosts = own?.hosts.filter((host) => !present.includes(host)) ?? [];
  if (own === undefined || hosts.length === 0) return undefined;
  const socket = await dialMachine(identity, identity.key, { hosts, port: own.port }, dialMs).catch(() => undefined);
  if (socket === undefined) return undefined;
  const { remoteAddress } = socket;
  sendMessage(socket, { service: 'copy' });
  socket.destroySoon();
  return remoteAddress;
}

export const copyText = (name: string, host: string): string =>
  `this machine has stopped, because ${name} also runs at ${host}: one is a copy of the other, and has the same key. ` +
  'To use both, run `kuorum reset` here, and join with a new invitation';
