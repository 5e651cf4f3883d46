import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import t from 'tap';
import { freePort } from '../../../testing/ports.ts';
import { protocolNumber } from '../../cri/types.ts';
import { HostPorts } from './host-ports.ts';

void t.test('a UDP host port keeps answering new clients when its flow table is full', async (t) => {
  const hostIp = '127.0.0.1';
  const pod = createSocket('udp4').on('message', (message, { port }) => pod.send(message, port, hostIp));
  await once(pod.bind(0, hostIp), 'listening');
  const ports = new HostPorts('', undefined);
  t.teardown(() => {
    pod.close();
    return ports.closeAll();
  });
  const hostPort = await freePort();
  await ports.open(
    'p',
    [hostIp],
    [{ protocol: protocolNumber['UDP']!, hostIp, hostPort, containerPort: pod.address().port }],
  );
  const queries = Array.from({ length: 1200 }, (_, number) => String(number));
  const answers: string[] = [];
  for (const query of queries) {
    const client = createSocket('udp4').unref();
    client.send(query, hostPort, hostIp);
    answers.push(String((await once(client, 'message', { signal: AbortSignal.timeout(30_000) }))[0]));
    client.close();
  }
  t.strictSame(answers, queries);
});
