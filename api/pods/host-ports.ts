import { mainAndSidecars } from './containers.ts';
import type { Container, Pod } from '../types/core-v1.ts';

/** A port of the node that a pod uses. */
export interface HostPort {
  readonly protocol: string;
  readonly ip: string;
  readonly port: number;
}

const anyAddress = '0.0.0.0';

/** True if two ports conflict. The wildcard address conflicts with every address. */
export const portsClash = (a: HostPort, b: HostPort): boolean =>
  a.port === b.port && a.protocol === b.protocol && (a.ip === b.ip || a.ip === anyAddress || b.ip === anyAddress);

/** Returns the host ports of containers and sidecars. Other init containers do not count: they run only briefly. */
export function hostPortsOf(pod: Pod): HostPort[] {
  const portsOf = (container: Container): HostPort[] =>
    (container.ports ?? [])
      .filter((port) => (port.hostPort ?? 0) > 0)
      .map((port) => ({ protocol: port.protocol ?? 'TCP', ip: port.hostIP || anyAddress, port: port.hostPort ?? 0 }));
  return mainAndSidecars(pod).flatMap(portsOf);
}
