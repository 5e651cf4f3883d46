import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { startEtcdMember } from '../member/member.ts';
import { reserveOptions } from '../testing/test-cluster.ts';

const portOf = (urls: readonly string[]): number => Number(new URL(urls[0]!).port);

void t.test('while a new member waits for a silent peer, it closes incoming peer connections', async (t) => {
  const { options, remove } = await reserveOptions(2);
  const [own, other] = options;
  const asked: { destroy(): void }[] = [];
  const silent = createServer((socket) => asked.push(socket)).listen(portOf(other!.listenPeerUrls), '127.0.0.1');
  await once(silent, 'listening');
  const starting = startEtcdMember(own!);
  await eventually('the peer gets a request', () => asked.length > 0);

  const caller = connect(portOf(own!.listenPeerUrls), '127.0.0.1').resume();
  t.strictSame(await once(caller, 'close'), [false], 'the connection is accepted and closed, without an error');

  silent.close();
  for (const socket of asked) socket.destroy();
  const member = await starting; // succeeds only if the placeholder listener has freed the port
  await member.stop();
  await remove();
});
