import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { systemRandom } from '../../../base/random.ts';
import { SimpleTokens } from './simple-tokens.ts';

function make() {
  const fixture = { nowMs: 0, applied: 10, caughtUp: 0 };
  const tokens = new SimpleTokens({
    clock: { ...systemClock, monotonicMs: () => fixture.nowMs },
    random: systemRandom,
    ttlMs: 300_000,
    appliedIndex: () => fixture.applied,
    catchUp: async () => {
      await Promise.resolve();
      fixture.caughtUp++;
      fixture.applied = 20;
    },
  });
  return { tokens, fixture };
}

void t.test('the prefix of a simple token is 16 random letters', (t) => {
  const { tokens } = make();
  const prefixes = new Set(Array.from({ length: 100 }, () => tokens.prefix()));
  t.equal(prefixes.size, 100);
  for (const prefix of prefixes) t.match(prefix, /^[a-zA-Z]{16}$/);
  t.end();
});

void t.test('each use extends a token’s life', async (t) => {
  const { tokens, fixture } = make();
  tokens.given('u', 'a.1');
  fixture.nowMs = 299_999;
  t.strictSame(await tokens.owner('a.1', 4), { user: 'u', revision: 4 });
  fixture.nowMs += 299_999;
  t.hasStrict(await tokens.owner('a.1', 4), { user: 'u' });
  fixture.nowMs += 300_000;
  t.equal(await tokens.owner('a.1', 4), undefined);
});

void t.test('a deleted user’s tokens are invalid, and others stay valid', async (t) => {
  const { tokens } = make();
  tokens.given('u', 'a.1');
  tokens.given('v', 'b.2');
  tokens.forget('u');
  t.equal(await tokens.owner('a.1', 1), undefined);
  t.hasStrict(await tokens.owner('b.2', 1), { user: 'v' });
  tokens.forgetAll();
  t.equal(await tokens.owner('b.2', 1), undefined);
});

void t.test('owner() catches up if a well-formed token has a log index that is not applied yet', async (t) => {
  const { tokens, fixture } = make();
  tokens.given('u', 'a.15');
  t.hasStrict(await tokens.owner('a.15', 1), { user: 'u' });
  t.equal(fixture.caughtUp, 1);
  t.equal(await tokens.owner('made-up.99', 1), undefined);
  t.equal(fixture.caughtUp, 2);
  for (const text of ['', 'a', '.', 'a.', 'a.b', 'a.1.2', 'a.-1', `a.${'9'.repeat(30)}`]) {
    t.equal(await tokens.owner(text, 1), undefined, JSON.stringify(text));
  }
  t.equal(fixture.caughtUp, 2);
});
