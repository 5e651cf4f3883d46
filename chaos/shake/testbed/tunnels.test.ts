import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import { WebSocket } from 'ws';
import { Tunnels } from './tunnels.ts';

async function addressOf(t: Test, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Sends an exec request through a tunnel to an API server that answers with `code`. */
async function exec(t: Test, code: number): Promise<WebSocket> {
  const api = createServer((_request, response) => response.writeHead(code).end('{}'));
  const tunnels = new Tunnels(`http://${await addressOf(t, api)}`, '', (pod, command) => {
    return { fromStep: 0, pod: /./, command: '', stdout: `${pod} ${command}`, stderr: 'oh', exitCode: 3 };
  });
  t.teardown(() => tunnels.close());
  const server = createServer().on('upgrade', (request, socket, head) => void tunnels.serve(request, socket, head));
  const path = '/api/v1/namespaces/default/pods/db-0/exec?command=ctl&command=size&stdout=true&stderr=true';
  return new WebSocket(`ws://${await addressOf(t, server)}${path}`, 'v4.channel.k8s.io');
}

void t.test('an exec request returns the output and the exit code of the canned answer', async (t) => {
  const client = await exec(t, 500);
  const channels = ['', '', '', ''];
  client.on('message', (message: Buffer) => (channels[message[0]!] += message.subarray(1).toString()));
  await once(client, 'close');
  t.strictSame(channels.slice(1, 3), ['db-0 ctl size', 'oh']);
  t.match(channels[3], '{"reason":"ExitCode","message":"3"}');
});

void t.test('an exec request fails without the permission, and for a pod that does not exist', async (t) => {
  for (const code of [403, 404])
    await t.rejects(once(await exec(t, code), 'open'), { message: `Unexpected server response: ${code}` });
});
