import { isIPv6 } from 'node:net';
import { hostPort } from './host-port.ts';

/** The address and port to which a client of a proxy wants to connect. */
export interface Target {
  /** an address or a name; IPv6 without brackets */
  readonly host: string;
  readonly port: number;
}

export const targetText = ({ host, port }: Target): string => hostPort(host, port);

/** Reads `10.244.1.5:80` or `[fd00::5]:80`. Undefined for other strings. */
export function parseTarget(text: string): Target | undefined {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:[\]/]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  if (host === undefined || port < 1 || port > 65_535 || (bracketed !== undefined && !isIPv6(host))) return undefined;
  return { host, port };
}
