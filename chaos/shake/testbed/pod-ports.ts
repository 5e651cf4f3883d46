import { createSocket } from 'node:dgram';
import { getServers } from 'node:dns';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { isIPv4 } from 'node:net';
import { AUTHORITATIVE_ANSWER, RECURSION_AVAILABLE, decode, encode } from 'dns-packet';
import type { Pod, Service } from '../../../api/types/core-v1.ts';
import { UserError, messageOf } from '../../../base/user-error.ts';
import type { KubeObject } from '../../../client/types.ts';
import type { PortAnswer, PortRequest } from '../answers.ts';

const dnsPort = 53;
const noSuchName = 3;

const nameservers = (): string[] => getServers().filter(isIPv4);

/**
 * The address ranges that a testbed's network namespace must route to its loopback: those of pods, Services and
 * nameservers.
 */
export const podPortRanges = (): string[] => ['10.0.0.0/8', ...nameservers().map((address) => `${address}/32`)];

function addressOf(object: KubeObject): string | undefined {
  if (object.kind === 'Pod') return (object as Pod).status?.podIP;
  if (object.kind !== 'Service') return undefined;
  const address = (object as Service).spec?.clusterIP ?? '';
  return isIPv4(address) ? address : '127.0.0.1';
}

/**
 * Answers a query for `db-0.db.shop.svc` or `db.shop` with the IP of the pod `db-0` or the Service `db`.
 * Only the first label of the name counts.
 */
export function dnsAnswer(query: Buffer, objects: readonly KubeObject[]): Buffer {
  const { id, questions = [] } = decode(query);
  const { name = '', type } = questions[0] ?? {};
  const [address] = objects
    .filter(({ metadata }) => metadata?.name === name.split('.')[0]?.toLowerCase())
    .flatMap((object) => addressOf(object) ?? []);
  const flags = AUTHORITATIVE_ANSWER | RECURSION_AVAILABLE | (address === undefined ? noSuchName : 0);
  const answers = address !== undefined && type === 'A' ? [{ type, name, ttl: 0, data: address }] : [];
  return encode({ type: 'response', id, flags, questions, answers });
}

export interface PodPortsOptions {
  readonly ports: readonly number[];
  readonly objects: () => readonly KubeObject[];
  readonly answer: (request: PortRequest) => PortAnswer | undefined;
}

function serve({ objects, answer }: PodPortsOptions, request: IncomingMessage, response: ServerResponse): void {
  const { method = 'GET', url = '/', socket, headers } = request;
  const owner = objects().find((object) => addressOf(object) === socket.localAddress);
  // all headless Services resolve to 127.0.0.1, so the Host header tells them apart
  const pod = socket.localAddress === '127.0.0.1' ? headers.host?.split(/[.:]/)[0] : owner?.metadata?.name;
  const { status = 404, body = '' } =
    answer({ pod: pod ?? '', port: socket.localPort!, method, path: url.split('?')[0]! }) ?? {};
  request.resume();
  response.writeHead(status, { 'content-type': /^[[{]/.test(body) ? 'application/json' : 'text/plain' }).end(body);
}

async function serveNames(address: string, objects: PodPortsOptions['objects']): Promise<void> {
  const socket = createSocket('udp4').on('message', (query, from) => {
    try {
      socket.send(dnsAnswer(query, objects()), from.port, from.address, () => {});
    } catch {
      // a nameserver drops a message that is not a query
    }
  });
  await once(socket.bind(dnsPort, address), 'listening');
}

/**
 * Answers HTTP requests to pods with mock responses, and DNS queries for their names, until the process ends.
 * It listens on all addresses, so the process must have its own network namespace.
 */
export async function servePodPorts(options: PodPortsOptions): Promise<void> {
  try {
    for (const port of new Set(options.ports)) {
      const server = createServer((request, response) => serve(options, request, response));
      await once(server.listen(port, '0.0.0.0'), 'listening');
    }
    for (const address of new Set(nameservers())) await serveNames(address, options.objects);
  } catch (error) {
    throw new UserError(`cannot start the servers that answer on pods' ports: ${messageOf(error)}`);
  }
}
