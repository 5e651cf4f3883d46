import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { messageOf } from '../../../base/user-error.ts';
import { fault, ok, type Finding } from '../../../base/system/finding.ts';

/** Checks that the loopback interface is up. In a new network namespace, it is down at first. */
export async function checkLoopback(): Promise<Finding> {
  const server = createServer((socket) => socket.end());
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const client = connect(port, '127.0.0.1').on('error', () => {});
    await once(client.resume(), 'connect');
    return ok('loopback', '127.0.0.1 answers');
  } catch (error) {
    return fault('loopback', `127.0.0.1 cannot be reached: ${messageOf(error)}`, 'ip link set lo up');
  } finally {
    server.close();
  }
}
