import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { startRelay, type Relay } from '../../../node/router/relay.ts';
import { type Layout, everyPlace } from '../../state/layout/layout.ts';
import type { Part } from '../../processes/lifecycle/process-life.ts';
import { monitoredParts, monitoredPorts, monitoringSocket } from '../../state/layout/monitored-ports.ts';

/**
 * Lets pods scrape the replicas' metrics. Each replica has an address in the nodes' network. Call this from a process
 * in that network. It listens on the metrics ports of those addresses, and relays to the replicas' monitoring sockets.
 */
export async function relayMetrics(layout: Layout, log: Log): Promise<Part> {
  const relays: Relay[] = [];
  try {
    for (const replica of everyPlace(layout)) {
      for (const part of monitoredParts) {
        const addresses = replica.addresses.map((host) => ({ host, port: monitoredPorts[part] }));
        relays.push(await startRelay({ addresses, socket: monitoringSocket(layout, replica, part) }));
      }
    }
  } catch (error) {
    // after an upgrade of Kuorum, the network may lack the replicas' addresses until all nodes have been restarted
    log.warn({ error: messageOf(error) }, 'pods cannot read the metrics of replicas');
  }
  return {
    name: 'metrics of replicas',
    stop: async () => void (await Promise.all(relays.map((relay) => relay.stop()))),
  };
}
