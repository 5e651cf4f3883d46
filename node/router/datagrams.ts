/** Tunnels UDP over stream sockets between this machine and a node's network. Each datagram has a length prefix. */
import { createSocket } from 'node:dgram';
import { isIPv6, type Socket } from 'node:net';
import { framed, messageReader } from '../dns/dns-message.ts';
import type { Target } from '../../base/net/connect-target.ts';

/** The maximum number of buffered bytes. Further datagrams are dropped, as in any network. */
const unreadBytesMax = 1024 * 1024;

export function writeDatagram(stream: Socket, datagram: Buffer): void {
  if (stream.writableLength <= unreadBytesMax) stream.write(framed(datagram));
}

export const onDatagram = (stream: Socket, take: (datagram: Buffer) => void): Socket =>
  stream.on('data', messageReader(take));

/** Relays datagrams between the stream and `target` until the stream ends. Closes the stream on a UDP socket error. */
export function passDatagrams(stream: Socket, { host, port }: Target): void {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  stream.once('close', () => socket.close());
  socket.on('error', () => stream.destroy());
  socket.on('message', (datagram) => writeDatagram(stream, datagram));
  socket.once('connect', () => {
    onDatagram(stream, (datagram) => {
      if (!stream.destroyed) socket.send(datagram, () => {}); // a failed send just loses the datagram
    });
  });
  stream.once('end', () => stream.destroy());
  socket.connect(port, host);
}
