import { socketIn } from '../../base/net/unix-socket.ts';
import { serveConnect } from './connect-server.ts';
import { dial } from './dial.ts';
import { startRelay } from './relay.ts';

export interface NodeRouterOptions {
  /** the folder of the sockets that connect the nodes' networks with the host's network */
  readonly runDir: string;
  /** a name such as `node-1` */
  readonly name: string;
  readonly apiPort: number;
}

export interface Router {
  stop(): Promise<void>;
}

/**
 * Connects a node's network with the host's: the kubelet can reach the API servers, and the API servers can reach the
 * node, its pods and Services. This process must run in the node's network namespace.
 */
export async function startNodeRouter({ runDir, name, apiPort }: NodeRouterOptions): Promise<Router> {
  const addresses = [{ host: '127.0.0.1', port: apiPort }];
  const relay = await startRelay({ addresses, socket: socketIn(runDir, 'front') });
  const inward = await serveConnect({ socket: socketIn(runDir, name), dial, passesUdp: true });
  return {
    stop: async () => {
      await Promise.all([relay.stop(), inward.stop()]);
    },
  };
}
