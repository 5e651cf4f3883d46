import type { Service, ServicePort } from '../../../api/types/core-v1.ts';
import { openAt } from '../../../controllers/cloud/local/open-ports.ts';
import { isHttps, tcpPortsOf, webPortOf } from './web-port.ts';

/** Matches an appProtocol or port name, such as `postgres` or `tcp-admin`, whose protocol browsers do not speak. */
const notForBrowsers = /^(tcp|tls|grpc|mongo|mysql|postgres|postgresql|redis|amqp|kafka|mqtt|ldap|smtp|ssh)\b/i;

function urlOf(port: ServicePort, authority: string): string {
  if (isHttps(port)) return `https://${authority.replace(/:443$/, '')}`;
  return notForBrowsers.test(port.appProtocol ?? port.name ?? '')
    ? authority
    : `http://${authority.replace(/:80$/, '')}`;
}

/**
 * Returns `hello.default.localhost` for the Service's main web port, and a name such as
 * `metrics.hello.default.localhost` for its other ports.
 */
function localhostName(service: Service, port: ServicePort): string {
  const { name = '', namespace = '' } = service.metadata ?? {};
  const isMain = port === webPortOf(service);
  return `${isMain ? '' : `${port.name ?? port.port}.`}${name}.${namespace}.localhost`;
}

/**
 * Returns the port's address on this machine, such as `127.0.0.1:30080`. Only loopback addresses count, because other
 * load balancer addresses exist only in the nodes' network.
 */
function addressOf({ spec, status }: Service, { port, nodePort }: ServicePort): string | undefined {
  const balancers = spec?.type === 'LoadBalancer' ? (status?.loadBalancer?.ingress ?? []) : [];
  const balancer = balancers.find(({ ip }) => ip?.startsWith('127.'));
  const portStatus = balancer?.ports?.find((each) => each.port === port && each.protocol === 'TCP');
  const open = portStatus === undefined ? port : openAt(portStatus);
  if (balancer !== undefined && open !== undefined) return `${balancer.ip}:${open}`;
  return nodePort ? `127.0.0.1:${nodePort}` : undefined;
}

/**
 * Returns a Service's addresses on this machine, with a line for each TCP port. `namesPort` is the port that serves
 * Services by host name; undefined if that is unavailable.
 */
export function serviceUrls(service: Service, namesPort: number | undefined): string[] {
  return tcpPortsOf(service).flatMap((port) => {
    const address = addressOf(service, port);
    if (address !== undefined) return urlOf(port, address);
    return namesPort === undefined ? [] : `http://${localhostName(service, port)}:${namesPort}`;
  });
}
