import { once } from 'node:events';
import { createServer, type Http2Session, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { callPeerOver } from './call-peer.ts';

void t.test('calls to a peer share a connection, which closes only after its last call', async (t) => {
  const open = new Set<Http2Session>();
  const server = createServer()
    .on('session', (session) => open.add(session.on('close', () => open.delete(session))))
    .on('stream', (stream: ServerHttp2Stream) => {
      stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).pipe(stream);
    });
  t.teardown(() => void server.close());
  let accepted = 0;
  server.on('connection', () => accepted++);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const stopping = new AbortController();
  const callPeer = callPeerOver(undefined, stopping.signal);
  const requests = Array.from({ length: 50 }, (_, id) => ({ id }));
  const answers = Promise.all(requests.map((request) => callPeer(url, '/peer/Echo', request, 60_000)));
  stopping.abort();
  t.strictSame(await answers, requests);
  t.equal(accepted, 1);
  await eventually('the connection is closed', () => open.size === 0);
});
