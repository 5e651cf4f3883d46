import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { WebSocket } from 'ws';
import { Tunnels } from './tunnels.ts';

void t.test('an exec request returns the output and the exit code of the canned answer', async (t) => {
  const tunnels = new Tunnels('https://127.0.0.1:1', '', (pod, command) => {
    return { fromStep: 0, pod: /./, command: '', stdout: `${pod} ${command}`, stderr: 'oh', exitCode: 3 };
  });
  const server = createServer().on('upgrade', (request, socket, head) => void tunnels.serve(request, socket, head));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => {
    server.close();
    return tunnels.close();
  });
  const path = '/api/v1/namespaces/default/pods/db-0/exec?command=ctl&command=size&stdout=true&stderr=true';
  const client = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, 'v4.channel.k8s.io');
  const channels = ['', '', '', ''];
  client.on('message', (message: Buffer) => (channels[message[0]!] += message.subarray(1).toString()));
  await once(client, 'close');
  t.strictSame(channels.slice(1, 3), ['db-0 ctl size', 'oh']);
  t.match(channels[3], '{"reason":"ExitCode","message":"3"}');
});
