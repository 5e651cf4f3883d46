import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { connect, isIPv6 } from 'node:net';
import { systemClock } from '../../base/clock.ts';
import { stampOf } from '../../base/files/file-stamp.ts';
import { limitTime } from '../../base/time/timeout.ts';
import { failureOf, framed, headerBytes, idOf, isTruncated, messageReader, withId } from './dns-message.ts';
import { parseResolvConf } from '../../base/net/resolv-conf.ts';
import { dnsPort } from './dns-server.ts';

const timeoutMs = 2500;
const rounds = 2;
const serversMax = 3;
/** SERVFAIL, NOTIMP and REFUSED. As in libc, these make the resolver try the next server. */
const tryNextCodes: ReadonlySet<number> = new Set([2, 4, 5]);

type Ask = (query: Buffer, server: string) => Promise<Buffer>;

const byUdp: Ask = (query, server) =>
  new Promise((resolve, reject) => {
    const socket = createSocket(isIPv6(server) ? 'udp6' : 'udp4');
    const end = (finish: () => void): void => {
      cancel();
      socket.close();
      finish();
    };
    const fail = (error: Error): void => end(() => reject(error));
    const cancel = systemClock.after(timeoutMs, () => fail(new Error(`${server} does not answer`)));
    socket.once('error', fail);
    socket.on('message', (answer) => {
      if (answer.length >= headerBytes && idOf(answer) === idOf(query)) end(() => resolve(answer));
    });
    // with a connected socket, the kernel drops datagrams of other senders and reports a closed port
    socket.once('connect', () => socket.send(query));
    socket.connect(dnsPort, server);
  });

const byTcp: Ask = (query, server) =>
  new Promise((resolve, reject) => {
    const socket = connect({ host: server, port: dnsPort });
    limitTime(socket, timeoutMs, `${server} does not answer`);
    socket.on('error', reject);
    socket.once('close', () => reject(new Error(`${server} ended the connection`)));
    socket.on(
      'data',
      messageReader((answer) => {
        resolve(answer);
        socket.destroy();
      }),
    );
    socket.write(framed(query));
  });

/** Returns a function that reads this machine's current nameservers. They change with the machine's network. */
export function nameserversIn(path: string): () => readonly string[] {
  let servers: readonly string[] = [];
  let stamp: string = '';
  return () => {
    const now = stampOf([path]);
    if (now === stamp) return servers;
    try {
      const found = now === 'none' ? [] : parseResolvConf(readFileSync(path, 'utf8')).servers;
      servers = found.length === 0 ? ['127.0.0.1'] : found.slice(0, serversMax);
      stamp = now;
    } catch (error) {
      if (servers.length === 0) throw error; // otherwise use the previous servers until a later call can read the file
    }
    return servers;
  };
}

/** Answers a DNS query like this machine's resolver, or with SERVFAIL if no nameserver answers. */
export async function askNameservers(query: Buffer, servers: readonly string[]): Promise<Buffer> {
  // use a random query id, because an attacker who guesses the client's id could forge an answer
  const own = withId(query, randomInt(0x1_0000));
  let last: Buffer | undefined;
  for (let i = 0; i < rounds * servers.length && last === undefined; i++) {
    const server = servers[i % servers.length]!;
    try {
      const answer = await byUdp(own, server);
      const whole = isTruncated(answer) ? await byTcp(own, server).catch(() => answer) : answer;
      if (!tryNextCodes.has((whole[3] ?? 0) & 15)) return withId(whole, idOf(query));
      if (i >= servers.length - 1) last = whole;
    } catch {
      continue; // this server did not answer
    }
  }
  return last === undefined ? failureOf(query) : withId(last, idOf(query));
}
