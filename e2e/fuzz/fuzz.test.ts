import t from 'tap';
import { FuzzSession } from './session.ts';

t.setTimeout(300_000);
/** This test sends only a few requests. For a longer run, use `npm run fuzz`. */
const requests = 200;

void t.test('an API server survives fuzzed requests', async (t) => {
  const session = await FuzzSession.start(11);
  t.teardown(() => session.stop());
  for (let index = 0; index < requests; index++) {
    const failure = await session.step(index);
    if (failure === undefined) continue;
    const { method, path } = failure.request;
    t.fail(
      `${method} ${path.slice(0, 200)}: ${failure.why.slice(0, 1000)}; replay: npm run fuzz -- --seed 11 --until ${index}`,
    );
  }
  t.strictSame(await session.problems(), [], 'stored objects can be read and written back');
  t.comment(JSON.stringify(Object.fromEntries(session.codes)));
  t.ok((session.codes.get(200) ?? 0) + (session.codes.get(201) ?? 0) > requests / 20, 'some requests succeeded');
});
