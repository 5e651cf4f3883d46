import type { LoadBalancerStatus, PortStatus, Service, ServicePort } from '../../../api/types/core-v1.ts';
import { movedPortOf, movedPortReason } from '../../../api/extensions/moved-port.ts';
import { balancerTarget } from '../../../node/ports/plan-balancer-ports.ts';
import { portId, type HostPort, type RefusedPorts } from '../../../node/ports/plan-host-ports.ts';

/** A port of a LoadBalancer Service, and the host port on which the balancer listens for it. */
export interface OpenPort {
  readonly of: ServicePort;
  readonly listen: HostPort;
}

/** Ports to try in place of one that cannot be opened: 80 → 8080, 9080, 10080, 20080. */
const highPorts = (port: number): number[] => [8000, 9000, 10_000, 20_000].map((more) => port + more);

/**
 * Returns the ports to try next. `before` has the ports of the previous attempt, and `refused` those that could not be
 * opened. Each refused port is replaced by a higher one; returns undefined if no higher one is left to try.
 */
export function nextPorts(
  service: Service,
  address: string,
  refused: RefusedPorts = {},
  before: readonly OpenPort[] = [],
): OpenPort[] | undefined {
  const ports = (service.spec?.ports ?? []).filter(({ protocol }) => protocol !== 'SCTP');
  const taken = new Set([...ports.map(({ port }) => port), ...before.map(({ listen }) => listen.port)]);
  const chosen = new Set<string>();
  const next = ports.map((of): OpenPort | undefined => {
    const last = before.find((open) => open.of.port === of.port && open.of.protocol === of.protocol);
    if (last !== undefined && refused[portId(last.listen)] === undefined) return last;
    const port =
      last === undefined
        ? of.port
        : highPorts(of.port).find(
            (high) =>
              high > last.listen.port && high < 65_536 && !taken.has(high) && !chosen.has(`${high} ${of.protocol}`),
          );
    if (port === undefined) return undefined;
    chosen.add(`${port} ${of.protocol}`);
    const listen = { port, address, ...(of.protocol === 'UDP' && { protocol: 'UDP' as const }) };
    return { of, listen: { ...listen, to: balancerTarget(service, of) } };
  });
  return next.every((open) => open !== undefined) ? next : undefined;
}

/**
 * Returns the port number at which a Service port is actually open, according to its status; undefined if it is not
 * open.
 */
export function openAt({ port, error }: PortStatus): number | undefined {
  return error === undefined ? port : movedPortOf(error);
}

export function balancerStatus({ spec }: Service, address: string, open: readonly OpenPort[]): LoadBalancerStatus {
  const ports = (spec?.ports ?? []).map(({ port, protocol = 'TCP' }): PortStatus => {
    const at = open.find(({ of }) => of.port === port && (of.protocol ?? 'TCP') === protocol)?.listen.port;
    const error = at === undefined ? 'kuorum.dev/ProtocolNotSupported' : movedPortReason(at);
    return { port, protocol, ...(at !== port && { error }) };
  });
  const hasErrors = ports.some(({ error }) => error !== undefined);
  // ipMode Proxy: a program on this machine listens at the address, so Service proxies in the same network namespace
  // must not intercept traffic to that address
  return { ingress: [{ ip: address, ipMode: 'Proxy', ...(hasErrors && { ports }) }] };
}
