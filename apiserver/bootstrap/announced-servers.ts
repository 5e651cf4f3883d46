import { latin1Of } from '../../base/text/latin1.ts';
import { kubernetesEndpoints, type ServerAddress } from './kubernetes-service.ts';

/**
 * The store record by which an API server announces itself. Columns: server, key, value (an Endpoints object).
 *
 *     ours              10.0.0.1:6443, or 10.0.0.1:6443/ID    JSON with the port
 *     kube-apiserver    10.0.0.2                              protobuf or JSON, without a port
 *
 * Only the value shows whether the key has a port, because a key such as `fd00::1:6443` is also a valid IPv6 address.
 */
export interface Announcement {
  /** the key below `masterleases/` */
  readonly name: string;
  readonly value: Uint8Array;
}

export const announcementOf = (server: ServerAddress, id?: string): Announcement => ({
  name: `${server.host}:${server.port}${id === undefined ? '' : `/${id}`}`,
  value: Buffer.from(JSON.stringify(kubernetesEndpoints([server]))),
});

function parse({ name, value }: Announcement): { host: string; port?: number } {
  const parts = latin1Of(value).includes('"port":') ? /^([^/]+):(\d+)/.exec(name) : null;
  return parts === null ? { host: name } : { host: parts[1]!, port: Number(parts[2]) };
}

/**
 * Returns the servers' addresses. A kube-apiserver announces no port, because it assumes that all servers use the same
 * one. We give it the first port that another server announced, so that all our servers agree, or else `ownPort`.
 */
export function announcedServers(announcements: readonly Announcement[], ownPort: number): ServerAddress[] {
  const servers = announcements.map(parse);
  const commonPort = servers.find(({ port }) => port !== undefined)?.port ?? ownPort;
  return servers.map(({ host, port = commonPort }) => ({ host, port }));
}
