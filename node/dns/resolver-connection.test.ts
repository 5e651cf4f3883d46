import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { systemClock, type Clock } from '../../base/clock.ts';
import { listenUnix } from '../../base/net/unix-socket.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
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

void t.test('a nameserver that does not read gets a limited backlog, then queries fail at once', async (t) => {
  const clock = new TestClock();
  const path = join(t.testdir(), 'resolver.sock');
  const server = createServer({ pauseOnConnect: true }, (socket) => t.teardown(() => void socket.destroy()));
  const remove = await listenUnix(server, path);
  const resolver = new ResolverConnection(path, clock);
  t.teardown(() => void (resolver.close(), remove(), server.close()));
  const large = Buffer.concat([query, Buffer.alloc(60_000)]);
  for (let i = 0; i < 100; i++) void resolver.ask(large);
  await once(server, 'connection');
  clock.advance(60_000);
  t.strictSame(await Promise.race([resolver.ask(query), sleep(0, 'no answer')]), failureOf(query));
});
