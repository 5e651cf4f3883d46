import { invalid, type FieldError } from '../../meta/field-error.ts';

/** Errors for failed allocations, with Kubernetes' messages. */
export const nodePortTaken = (index: number, port: number): FieldError =>
  invalid(`spec.ports[${index}].nodePort`, port, 'provided port is already allocated');
export const nodePortOutOfRange = (index: number, port: number, range: string): FieldError =>
  invalid(
    `spec.ports[${index}].nodePort`,
    port,
    `provided port is not in the valid range. The range of valid ports is ${range}`,
  );
export const clusterIpTaken = (ips: readonly string[], ip: string): FieldError =>
  invalid('spec.clusterIPs', ips, `failed to allocate IP ${ip}: provided IP is already allocated`);
export const clusterIpOutOfRange = (ips: readonly string[], ip: string, cidr: string): FieldError =>
  invalid(
    'spec.clusterIPs',
    ips,
    `failed to allocate IP ${ip}: the provided IP (${ip}) is not in the valid range. The range of valid IPs is ${cidr}`,
  );
