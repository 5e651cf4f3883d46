import t from 'tap';
import { webSocketToken } from './web-socket-token.ts';

const prefix = 'base64url.bearer.authorization.k8s.io.';
const encoded = Buffer.from('a token?').toString('base64url');
const read = (protocols: string, upgrade = 'websocket'): ReturnType<typeof webSocketToken> =>
  webSocketToken({ upgrade, 'sec-websocket-protocol': protocols });

void t.test('webSocketToken reads a browser’s token from Sec-WebSocket-Protocol', async (t) => {
  t.strictSame(read(`${prefix}${encoded}, v5.channel.k8s.io`), {
    token: 'a token?',
    otherProtocols: 'v5.channel.k8s.io',
  });
  t.strictSame(read(`a,${prefix}${encoded},b`), { token: 'a token?', otherProtocols: 'a, b' });
  t.equal(read('v5.channel.k8s.io'), undefined);
  t.equal(read(`${prefix}${encoded}, a`, 'SPDY/3.1'), undefined, 'only for WebSocket upgrades');
});

void t.test('webSocketToken refuses invalid tokens', async (t) => {
  const bad = {
    'no other protocol': `${prefix}${encoded}`,
    'two tokens': `a,${prefix}x,${prefix}y`,
    'invalid base64': `a,${prefix}!`,
  };
  for (const [name, protocols] of Object.entries(bad)) t.throws(() => read(protocols), { code: 401 }, name);
});
