import { formatIp, parseIp, validateEndpointIp, validateIp } from '../../api/meta/ip.ts';

/**
 * Returns the address, or undefined if Endpoints and EndpointSlices forbid it, as they do a loopback address.
 * With one forbidden address, the API server refuses the whole object, including all other endpoints.
 */
export function endpointAddressOf(ip: string): string | undefined {
  const parsed = parseIp(ip);
  const isRefused = validateIp(ip, '').length + validateEndpointIp(ip, '').length > 0;
  return parsed === undefined || isRefused ? undefined : formatIp(parsed);
}
