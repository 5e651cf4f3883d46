import { connect, createServer, type AddressInfo } from 'node:net';
import { messageOf } from '../../../base/user-error.ts';
import { fault, ok, type Finding } from '../../../base/system/finding.ts';

/** Checks that the loopback interface is up. In a new network namespace, it is down at first. */
export async function checkLoopback(): Promise<Finding> {
  const server = createServer((socket) => socket.end());
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(0, '127.0.0.1', () => {
        const { port } = server.address() as AddressInfo;
        connect(port, '127.0.0.1').once('connect', resolve).once('error', reject).resume();
      });
    });
    return ok('loopback', '127.0.0.1 answers');
  } catch (error) {
    return fault('loopback', `127.0.0.1 cannot be reached: ${messageOf(error)}`, 'ip link set lo up');
  } finally {
    server.close();
  }
}
