import t from 'tap';
import { encodeAny } from './encode-any.ts';

void t.test('when asked for YAML, encodeAny writes large objects as JSON, which is also valid YAML', (t) => {
  const form = { mediaType: 'application/yaml', as: 'object', pretty: false } as const;
  t.equal(encodeAny({ kind: 'List', items: [1] }, form), 'kind: List\nitems:\n  - 1\n');
  const long = { kind: 'List', items: ['x'.repeat(600_000)] };
  t.equal(encodeAny(long, form), `${JSON.stringify(long)}\n`);
  t.end();
});
