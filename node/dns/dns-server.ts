import { createSocket } from 'node:dgram';
import { createServer, isIPv6, type Socket } from 'node:net';
import { messageOf } from '../../base/message-of.ts';
import { answerBytesMax, failureOf, framed, isQuery, messageBytesMax, messageReader } from './dns-message.ts';
import { truncate } from './dns-records.ts';
import { targetText, type Target } from '../../base/net/connect-target.ts';

/** Answers a query, synchronously if it can. */
export type AnswerQuery = (query: Buffer) => Buffer | Promise<Buffer>;

export interface DnsServer {
  stop(): Promise<void>;
}

export const dnsPort = 53;
const connectionsMax = 1000;
const idleMs = 30_000;
/** The maximum number of bytes buffered for a client that does not read. */
const unreadBytesMax = 1024 * 1024;

/** Answers with SERVFAIL if `answer` fails, because one query must not stop the process. */
function answerOrFailure(query: Buffer, answer: AnswerQuery): Buffer | Promise<Buffer> {
  try {
    const found = answer(query);
    return Buffer.isBuffer(found) ? found : found.catch(() => failureOf(query));
  } catch {
    return failureOf(query);
  }
}

/** Answers the queries of a connection, each as soon as its answer is ready. */
export function serveQueries(client: Socket, answer: AnswerQuery): void {
  let pending = 0;
  client.on('error', () => client.destroy());
  const endWhenAnswered = (): void => {
    if (client.readableEnded && pending === 0) client.end();
  };
  const reply = async (query: Buffer): Promise<void> => {
    pending++;
    const found = await answerOrFailure(query, answer);
    pending--;
    if (client.destroyed) return;
    client.write(framed(truncate(found, messageBytesMax)));
    if (client.writableLength > unreadBytesMax) client.destroy();
    endWhenAnswered();
  };
  client.on(
    'data',
    messageReader((query) => {
      if (isQuery(query)) void reply(query);
      else client.destroy();
    }),
  );
  client.once('end', endWhenAnswered);
}

async function listenUdp({ host, port }: Target, answer: AnswerQuery): Promise<DnsServer> {
  const type = isIPv6(host) ? 'udp6' : 'udp4';
  // replies go to IP addresses, so skip Node.js's name lookup
  const socket = createSocket({
    type,
    ipv6Only: type === 'udp6', // allows 0.0.0.0 and [::] at the same time
    lookup: (name, _options, done) => done(null, name, type === 'udp6' ? 6 : 4),
  });
  socket.on('message', (query, { port: clientPort, address: client }) => {
    if (clientPort === 0 || !isQuery(query)) return; // a send to port 0 throws
    // ignore send errors, because the client may be gone
    const reply = (found: Buffer): void =>
      socket.send(truncate(found, answerBytesMax(query)), clientPort, client, () => {});
    const found = answerOrFailure(query, answer);
    if (Buffer.isBuffer(found)) reply(found);
    else void found.then(reply).catch(() => {}); // the server may have stopped meanwhile
  });
  await new Promise<void>((resolve, reject) => {
    socket.once('error', reject);
    socket.bind(port, host, resolve);
  });
  socket.on('error', () => {});
  return { stop: () => new Promise((resolve) => socket.close(resolve)) };
}

async function listenTcp({ host, port }: Target, answer: AnswerQuery): Promise<DnsServer> {
  const open = new Set<Socket>();
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    open.add(client);
    client.once('close', () => open.delete(client));
    client.setTimeout(idleMs, () => client.destroy());
    serveQueries(client, answer);
  });
  server.maxConnections = connectionsMax;
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, ipv6Only: isIPv6(host) }, resolve);
  });
  const stop = async (): Promise<void> => {
    const closed = new Promise((resolve) => server.close(resolve));
    for (const client of open) client.destroy();
    await closed;
  };
  return { stop };
}

/** Starts a nameserver on all given addresses, for UDP and TCP. If it cannot listen, the error names the address. */
export async function startDnsServer(targets: readonly Target[], answer: AnswerQuery): Promise<DnsServer> {
  const servers: DnsServer[] = [];
  const stop = async (): Promise<void> => void (await Promise.all(servers.map((server) => server.stop())));
  for (const target of targets) {
    for (const listen of [listenUdp, listenTcp]) {
      try {
        servers.push(await listen(target, answer));
      } catch (error) {
        await stop();
        throw new Error(`cannot listen on ${targetText(target)}: ${messageOf(error)}`, { cause: error });
      }
    }
  }
  return { stop };
}
