import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram';
import { isIPv6, type Socket } from 'node:net';
import { FlowTable } from '../../../base/net/flow-table.ts';
import { onDatagram, writeDatagram } from '../../../node/router/datagrams.ts';
import type { Target } from '../../../base/net/connect-target.ts';

const flowsMax = 1000;
/** The idle time after which a flow ends. It equals conntrack's timeout for UDP flows that have seen replies. */
const idleMs = 120_000;
/** The maximum number of datagrams to buffer while connecting to the node. */
const waitingMax = 16;

interface Flow {
  send(datagram: Buffer): void;
  close(): void;
}

function relay(socket: UdpSocket, dial: () => Promise<Socket>): { close(): void } {
  const flows = new FlowTable<Flow>({ flowsMax, idleMs });
  const begin = (client: string, { address, port }: RemoteInfo): Flow => {
    const waiting: Buffer[] = [];
    let stream: Socket | undefined;
    let isOver = false;
    const flow = flows.add(client, {
      send: (datagram) => {
        if (stream !== undefined) writeDatagram(stream, datagram);
        else if (waiting.length < waitingMax) waiting.push(datagram);
      },
      close: () => {
        isOver = true;
        stream?.destroy();
      },
    });
    const end = (): void => flows.end(client, flow);
    const connect = async (): Promise<void> => {
      stream = await dial();
      stream
        .on('error', () => {})
        .once('end', end)
        .once('close', end);
      if (isOver) stream.destroy();
      onDatagram(stream, (answer) => {
        flows.use(client);
        if (port !== 0) socket.send(answer, port, address); // a send to port 0 throws
      });
      for (const datagram of waiting) writeDatagram(stream, datagram);
    };
    connect().catch(end);
    return flow;
  };
  socket.on('message', (datagram, from) => {
    const client = `${from.address} ${from.port}`;
    const flow = flows.use(client) ?? begin(client, from);
    flow.send(datagram);
  });
  return {
    close: () => {
      flows.endAll();
      socket.close();
    },
  };
}

/** Opens a UDP port that routes to a Service. `dial` opens a separate stream to a node for each client. */
export function listenUdp({ host, port }: Target, dial: () => Promise<Socket>): Promise<{ close(): void }> {
  const family = isIPv6(host) ? 6 : 4;
  const socket = createSocket({ type: `udp${family}`, lookup: (name, _options, done) => done(null, name, family) });
  return new Promise((resolve, reject) => {
    const close = (): void => void socket.close();
    socket.on('error', reject).once('error', close);
    socket.bind({ port, address: host, exclusive: true }, () => {
      socket.off('error', close);
      resolve(relay(socket, dial));
    });
  });
}
