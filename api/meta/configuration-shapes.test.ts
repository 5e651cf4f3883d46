import t from 'tap';
import { unknownFields } from './configuration-shapes.ts';

void t.test('unknownFields reports a map in place of a list, and a list in place of a map', (t) => {
  const shape = { rules: { '[]': { claim: true } }, issuer: { url: true } } as const;
  t.strictSame(unknownFields({ rules: [{ claim: 'a' }], issuer: { url: 'b' } }, shape), []);
  t.strictSame(unknownFields({ rules: { claim: 'a' }, issuer: [{ url: 'b' }] }, shape), ['rules.claim', 'issuer[0]']);
  t.end();
});

void t.test('unknownFields reports fields named like a property of Object.prototype', (t) => {
  for (const name of Object.getOwnPropertyNames(Object.prototype)) {
    t.strictSame(unknownFields({ [name]: 'x' }, {}), [name]);
  }
  t.end();
});
