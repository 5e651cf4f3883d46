import t from 'tap';
import { fakeContext } from '../testing/fake-context.ts';
import { headerValues } from './header-values.ts';

void t.test('headerValues scans a request’s raw headers only once', (t) => {
  let reads = 0;
  const lines = Array.from({ length: 100 }, (_, i) => [`Impersonate-Extra-${i}`, 'x']).flat();
  const rawHeaders = new Proxy(lines, { get: (target, key) => (reads++, Reflect.get(target, key) as unknown) });
  const ctx = { ...fakeContext(), rawHeaders };
  for (let i = 0; i < 100; i++) t.strictSame(headerValues(ctx, `impersonate-extra-${i}`), ['x']);
  t.ok(reads < 1000, `${reads} reads`);
  t.end();
});

void t.test('headerValues decodes each header line as UTF-8 separately', (t) => {
  const bytes = (text: string): string => Buffer.from(text).toString('latin1');
  const cases: Record<string, string> = {
    [bytes('jörg')]: 'jörg',
    [bytes('жук')]: 'жук',
    'a, b': 'a, b',
    'j\xf6rg': 'j\xf6rg',
  };
  const rawHeaders = Object.keys(cases).flatMap((value) => ['Impersonate-Group', value]);
  t.strictSame(headerValues({ ...fakeContext(), rawHeaders }, 'impersonate-group'), Object.values(cases));
  t.end();
});
