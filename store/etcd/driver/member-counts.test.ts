import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import type { CallContext, UnaryMethod } from '../../../wire/grpc/server.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { MemberCounts } from './member-counts.ts';

void t.test('MemberCounts warns only about slow requests', async (t) => {
  const clock = new TestClock();
  const warnings: object[] = [];
  const log = { ...silentLog, warn: (fields: object) => void warnings.push(fields) };
  const request = { encode: () => new Uint8Array(0), decode: () => 0 };
  const response = { encode: () => new Uint8Array(0), decode: () => '' };
  const method: UnaryMethod<number, string> = {
    kind: 'unary',
    path: '/a/b',
    request,
    response,
    handle: async (ms) => {
      await Promise.resolve();
      clock.advance(ms);
      if (ms > 500) throw new Error('late');
      return 'done';
    },
  };
  const [timed] = new MemberCounts(clock, log, 300).counting([method]) as [UnaryMethod<number, string>];
  const call = { peer: '1.2.3.4:5' } as CallContext;
  t.equal(await timed.handle(299, call), 'done');
  t.strictSame(warnings, []);
  t.equal(await timed.handle(300, call), 'done');
  await t.rejects(Promise.resolve(timed.handle(900, call)), { message: 'late' });
  t.match(warnings, [{ method: '/a/b', remote: '1.2.3.4:5', tookMs: 300, expectedMs: 300 }, { tookMs: 900 }]);
  const [untimed] = new MemberCounts(clock, log, 0).counting([method]) as [UnaryMethod<number, string>];
  await untimed.handle(400, call);
  t.equal(warnings.length, 2, 'a limit of 0 disables the warnings');
});
