import type { Service, ServicePort } from '../../../api/types/core-v1.ts';

/** An ExternalName Service has no port to route to, even if it keeps the ports and endpoints of an earlier type. */
export const tcpPortsOf = ({ spec }: Service): ServicePort[] =>
  spec?.type === 'ExternalName' ? [] : (spec?.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP');

/** True if the port serves HTTPS, judging by its `appProtocol`, its name, or the number 443. */
export const isHttps = ({ appProtocol = '', name = '', port }: ServicePort): boolean =>
  /^(https|tls)\b/i.test(appProtocol) || (appProtocol === '' && (/^https\b/i.test(name) || port === 443));

const isHttp = ({ appProtocol = '', name = '', port }: ServicePort): boolean =>
  /^(kubernetes\.io\/)?(http|ws|h2c)\b/i.test(appProtocol) || /^(http|web)\b/i.test(name) || port === 80;

/** Returns the port to open in a browser: the Service's plain HTTP port, or else its first TCP port. */
export function webPortOf(service: Service): ServicePort | undefined {
  const ports = tcpPortsOf(service);
  const plain = ports.filter((port) => isHttp(port) && !isHttps(port));
  // a name such as `http-metrics` counts only if no port is plainly the main one
  return plain.find(({ name = '', port }) => /^(http|web)$/i.test(name) || port === 80) ?? plain[0] ?? ports[0];
}

export const httpsPortOf = (service: Service): ServicePort | undefined => tcpPortsOf(service).find(isHttps);

/** Returns the port with this name or number. */
export const portNamed = (service: Service, id: string): ServicePort | undefined =>
  tcpPortsOf(service).find(({ name, port }) => name === id || String(port) === id);
