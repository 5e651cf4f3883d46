import t from 'tap';
import { decodeContinue } from './continue-token.ts';

const decode = (token: unknown) => decodeContinue(Buffer.from(JSON.stringify(token)).toString('base64url'));

void t.test('a continue token with a value of the wrong type gets 400', async (t) => {
  const valid = { v: 'meta.k8s.io/v1', rv: 7, start: 'web' };
  t.strictSame(decode(valid), { revision: 7, start: 'web' });
  for (const value of [null, true, 1.5, '', [], {}, { toString: 1 }, [{ toString: 1 }]]) {
    for (const token of [value, ...Object.keys(valid).map((key) => ({ ...valid, [key]: value }))])
      t.hasStrict(
        t.throws(() => decode(token)),
        { status: { code: 400 } },
        JSON.stringify(token),
      );
  }
});
