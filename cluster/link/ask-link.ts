import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connectUnix, socketIn } from '../../base/net/unix-socket.ts';
import { UserError } from '../../base/user-error.ts';
import { linkName, type Machine } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import type { Request } from './link.ts';
import { readAnswer, sendMessage } from './messages.ts';

export const noLinkText = 'the link to the other machines is not running. Start it with `kuorum up`';

/** Opens a stream to a service on the machine `to`, through this machine's link process. */
export async function openThroughLink({ runDir }: Layout, to: Machine, request: Request): Promise<Socket> {
  const socket = connectUnix(socketIn(runDir, linkName), { allowHalfOpen: true });
  await once(socket, 'connect').catch(() => {
    throw new UserError(noLinkText);
  });
  socket.on('error', () => socket.destroy());
  sendMessage(socket, { to: to.key, request });
  return socket;
}

export const askLink = async <T>(layout: Layout, to: Machine, request: Request, timeoutMs: number): Promise<T> =>
  readAnswer<T>(await openThroughLink(layout, to, request), timeoutMs);
