import { formatIp, parseIp, validateEndpointIp, validateIp } from '../../api/meta/ip.ts';

/**
 * Returns the address, or undefined if it is forbidden in Endpoints and EndpointSlices (a loopback address, for
 * example). One forbidden address makes the API server refuse the whole object, including all other endpoints.
 */
export function endpointAddressOf(ip: string): string | undefined {
  const parsed = parseIp(ip);
  const isRefused = validateIp(ip, '').length + validateEndpointIp(ip, '').length > 0;
  return parsed === undefined || isRefused ? undefined : formatIp(parsed);
}
