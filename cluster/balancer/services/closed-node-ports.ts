import { socketIn } from '../../../base/net/unix-socket.ts';
import { problemOf, type RefusedPorts } from '../../../node/ports/plan-host-ports.ts';
import { PortRequests } from '../../../node/ports/port-requests.ts';
import type { Layout } from '../../state/layout/layout.ts';

/** Asks the balancer which NodePorts it could not open. That of an older version cannot tell. */
export async function closedNodePorts({ runDir }: Layout): Promise<{ address: string; why: string }[]> {
  const requests = new PortRequests(socketIn(runDir, 'ports'), () => {});
  const refused = await requests.ask().catch((): RefusedPorts => ({}));
  requests.close();
  return Object.entries(refused).map(([port, code]) => ({ address: `127.0.0.1:${port}`, why: problemOf(code).text }));
}
