import t from 'tap';
import { fakeContext } from '../testing/fake-context.ts';
import { requestHeaders } from './proxy.ts';

void t.test('requestHeaders drops hop-by-hop, credential and identity headers, and forwards the rest', (t) => {
  const headers = {
    accept: 'application/json',
    'x-forwarded-for': '10.0.0.1',
    connection: 'close, X-Hop',
    'x-hop': 'of this connection',
    'transfer-encoding': 'chunked',
    'proxy-connection': 'keep-alive',
    authorization: 'Bearer x',
    'x-remote-user': 'somebody',
    'x-remote-extra-a': 'b',
    'impersonate-user': 'somebody',
  };
  const handedOn = requestHeaders(fakeContext({ headers }));
  t.strictSame(Object.keys(handedOn).sort(), ['accept', 'audit-id', 'x-forwarded-for']);
  t.match(handedOn['x-forwarded-for'], /^10\.0\.0\.1, /);
  t.end();
});
