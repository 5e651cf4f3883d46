import { validateHeaderName } from 'node:http';
import t from 'tap';
import { fakeContext } from '../testing/fake-context.ts';
import { forwardResponse, requestHeaders } from '../streams/forwarding.ts';
import { userHeaders } from './remote-connections.ts';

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

void t.test('userHeaders encodes any key of user.extra as a valid header name, reversibly', (t) => {
  const key = `${String.fromCharCode(...Array(256).keys()).toLowerCase()}😀`;
  const name = Object.keys(userHeaders({ name: 'a', groups: [], extra: { [key]: ['v'] } })).at(-1)!;
  t.doesNotThrow(() => validateHeaderName(name));
  t.equal(decodeURIComponent(name), `x-remote-extra-${key}`);
  t.end();
});

void t.test('forwardResponse keeps cookies separate, and aborts the response if the backend aborts', async (t) => {
  const seen: unknown[] = [];
  const stream = () => ({ write: (chunk: Buffer) => seen.push(String(chunk)), end: () => seen.push('end') });
  const reply = { header: (_: string, value: unknown) => seen.push(value), stream, cut: () => seen.push('cut') };
  async function* body() {
    yield Buffer.from('x');
    throw new Error('reset');
  }
  await t.rejects(forwardResponse({ reply } as never, 200, { 'set-cookie': ['a=1', 'b=2'] }, body()), /reset/);
  t.strictSame(seen, [['a=1', 'b=2'], 'x', 'cut']);
});
