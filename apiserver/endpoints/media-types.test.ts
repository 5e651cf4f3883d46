import t from 'tap';
import { mediaTypeOf } from './media-types.ts';

void t.test('a missing or empty Content-Type means JSON', (t) => {
  t.equal(mediaTypeOf({ headers: {} }), 'application/json');
  t.equal(mediaTypeOf({ headers: { 'content-type': '' } }), 'application/json');
  t.end();
});
