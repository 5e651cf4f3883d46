import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { messageOf } from '../../../base/message-of.ts';
import { socketIn } from '../../../base/net/unix-socket.ts';
import { serveConnect, type ConnectServer } from '../../../node/router/connect-server.ts';
import { dial, DialError, dialThrough } from '../../../node/router/dial.ts';
import type { Target } from '../../../base/net/connect-target.ts';
import { type Layout, nodesElsewhere } from '../../state/layout/layout.ts';
import { latestLayout } from '../../state/layout/state.ts';
import { FirstConnection, type NodeRoute } from './first-connection.ts';
import { routeTo, nodesOf } from './cluster-routes.ts';

async function addressesOf(host: string): Promise<LookupAddress[]> {
  const family = isIP(host);
  if (family !== 0) return [{ address: host, family }];
  try {
    return await lookup(host, { all: true });
  } catch (error) {
    throw new DialError(502, `no address is known for ${host}: ${messageOf(error)}`);
  }
}

/**
 * Returns a route through each node in `names`, and a fallback route through the router, whose socket is named `nodes`.
 * The fallback reaches pods that still run while their kubelet is down.
 */
const routesThrough = (layout: Layout, names: readonly string[], target: Target): NodeRoute[] =>
  [...names, 'nodes'].map((node) => ({
    node,
    dial: () => dialThrough(socketIn(layout.runDir, node), target, `${node} is not running`),
  }));

/** Connects API servers to pods, Services and kubelets, whose addresses this machine cannot reach directly. */
export function serveCluster(first: Layout): Promise<ConnectServer> {
  const latest = latestLayout(first);
  const connections = new FirstConnection();
  return serveConnect({
    socket: socketIn(first.runDir, 'cluster'),
    dial: async ({ host, port }) => {
      const layout = latest();
      const addresses = await addressesOf(host);
      const nodes = nodesOf(layout);
      // assume that nodes on other machines run real containers. Connections to them go through the link process, which
      // refuses those to simulated pods
      nodes.push(...nodesElsewhere(layout).map((node) => ({ ...node, kind: 'real' as const })));
      for (const { address } of addresses) {
        const route = routeTo(address, nodes, layout.config.network);
        if (route === 'machine') continue;
        if ('refusal' in route) throw new DialError(403, route.refusal);
        return connections.dial(`${address} ${port}`, routesThrough(layout, route.nodes, { host: address, port }));
      }
      return dial({ host, port }, addresses);
    },
  });
}
