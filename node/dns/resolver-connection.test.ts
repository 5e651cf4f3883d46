import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { systemClock, type Clock } from '../../base/clock.ts';
import { listenUnix } from '../../base/net/unix-socket.ts';
import { failureOf } from './dns-message.ts';
import { ResolverConnection } from './resolver-connection.ts';

/** asks for the address of `a.example` */
const query = Buffer.from('1234010000010000000000000161076578616d706c650000010001', 'hex');

void t.test('an unanswered query times out with SERVFAIL, even if no other query follows', async (t) => {
  const timers = new Set<() => void>();
  const clock: Clock = {
    ...systemClock,
    after(_delayMs, action) {
      timers.add(action);
      return () => void timers.delete(action);
    },
  };
  const path = join(t.testdir(), 'resolver.sock');
  const server = createServer((socket) => socket.resume());
  const remove = await listenUnix(server, path);
  const resolver = new ResolverConnection(path, clock);
  t.teardown(() => void (resolver.close(), remove(), server.close()));
  const answer = resolver.ask(query);
  await once(server, 'connection');
  for (const fire of timers) fire();
  t.strictSame(await Promise.race([answer, sleep(0, 'no answer')]), failureOf(query));
});
