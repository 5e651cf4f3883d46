import type { Service, ServicePort } from '../../../api/types/core-v1.ts';

const isTcp = ({ protocol = 'TCP' }: ServicePort): boolean => protocol === 'TCP';

/** True if the port serves HTTPS, judging by its `appProtocol`, its name, or the number 443. */
export const isHttps = ({ appProtocol = '', name = '', port }: ServicePort): boolean =>
  /^(https|tls)\b/i.test(appProtocol) || (appProtocol === '' && (/^https\b/i.test(name) || port === 443));

const isHttp = ({ appProtocol = '', name = '', port }: ServicePort): boolean =>
  /^(kubernetes\.io\/)?(http|ws|h2c)\b/i.test(appProtocol) || /^(http|web)\b/i.test(name) || port === 80;

/** Returns the port to open in a browser: the Service's plain HTTP port, or else its first TCP port. */
export function webPortOf({ spec }: Service): ServicePort | undefined {
  const ports = (spec?.ports ?? []).filter(isTcp);
  return ports.find((port) => isHttp(port) && !isHttps(port)) ?? ports[0];
}

export const httpsPortOf = ({ spec }: Service): ServicePort | undefined =>
  spec?.ports?.find((port) => isTcp(port) && isHttps(port));

/** Returns the port with this name or number. */
export const portNamed = ({ spec }: Service, id: string): ServicePort | undefined =>
  spec?.ports?.find((each) => isTcp(each) && (each.name === id || String(each.port) === id));
