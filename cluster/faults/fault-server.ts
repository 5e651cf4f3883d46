import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Log } from '../../base/log.ts';
import { type MemberPlatform, systemMemberPlatform } from '../../store/etcd/member/member-platform.ts';
import { openRaftNode, type RaftNodeHooks } from '../../raft/runtime/node.ts';
import type { RaftNode, RaftNodeOptions } from '../../raft/runtime/types.ts';
import { exportAsEtcdLog } from '../../store/etcd/backup/etcd-log-export.ts';
import type { StoreMachine } from '../../store/etcd/machine/store-machine.ts';
import { UserError } from '../../base/user-error.ts';
import { faultPointNames, FaultPoints } from './fault-points.ts';
import { faultyBackend } from './faulty-backend.ts';
import { withHeldWatches } from './held-watches.ts';

const bodyBytesMax = 4096;

async function bodyOf(request: IncomingMessage): Promise<string> {
  let text = '';
  for await (const chunk of request as AsyncIterable<Buffer>) {
    text += chunk.toString();
    if (text.length > bodyBytesMax) throw new SyntaxError(`a term has at most ${bodyBytesMax} characters`);
  }
  return text;
}

/** Answers a request of gofail's HTTP interface: `GET /`, `GET`, `PUT` and `DELETE /name`, and `GET /name/count`. */
async function answer(points: FaultPoints, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const end = (status: number, text = ''): void => void response.writeHead(status).end(text);
  const [name = '', detail] = (request.url ?? '/').slice(1).split('/');
  if (name === '') {
    if (request.method !== 'GET') return end(405, 'only GET lists the fault points\n');
    return end(200, faultPointNames.map((point) => `${point}=${points.termOf(point)}\n`).join(''));
  }
  if (!FaultPoints.isPoint(name)) return end(404, `no fault point ${name}; GET / lists them\n`);
  if (request.method === 'GET') return end(200, detail === 'count' ? `${points.hitsOf(name)}` : points.termOf(name));
  if (request.method === 'DELETE') points.disarm(name);
  else if (request.method === 'PUT') points.arm(name, await bodyOf(request));
  else return end(405, 'GET, PUT or DELETE\n');
  return end(204);
}

/** Listens on `address` (`host:port`). Port 0 means any free port. */
export async function serveFaultPoints(points: FaultPoints, address: string): Promise<Server> {
  const [, host = '', port] = /^(.+):(\d+)$/.exec(address) ?? [];
  if (port === undefined) throw new UserError(`GOFAIL_HTTP: "${address}" is not host:port`);
  const server = createServer((request, response) => {
    answer(points, request, response).catch((error: unknown) => {
      response.writeHead(400).end(`${error instanceof Error ? error.message : String(error)}\n`);
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(Number(port), host.replace(/^\[|\]$/g, ''), resolve);
  }).catch((error: Error) => {
    throw new UserError(`GOFAIL_HTTP: ${error.message}`);
  });
  server.unref();
  return server;
}

export const addressFile = 'fault-points.addr';

/**
 * Returns a member's platform. With `GOFAIL_HTTP=host:port` it serves the fault points, and writes the real address to
 * `<dataDir>/fault-points.addr` (several processes with one environment use port 0). While `isCutOff` returns true, the member gets no
 * messages from the others and sends none.
 */
export async function memberPlatformWithFaults(
  dataDir: () => string,
  log: Log,
  isCutOff: () => boolean = () => false,
): Promise<MemberPlatform> {
  const address = process.env['GOFAIL_HTTP'];
  const openRaft = (options: RaftNodeOptions, hooks?: RaftNodeHooks): Promise<RaftNode> => {
    if (process.env['KUORUM_EXPORT_ETCD_WAL']) exportAsEtcdLog(options.machine as StoreMachine, dataDir());
    return openRaftNode(options, { ...hooks, dropMessage: isCutOff });
  };
  if (address === undefined || address === '') return { ...systemMemberPlatform, openRaft };
  const points = new FaultPoints({ log });
  const server = await serveFaultPoints(points, address);
  const { address: host, port } = server.address() as AddressInfo;
  log.warn({ address: `${host}:${port}` }, 'fault injection is enabled over HTTP; use this only for tests');
  return {
    ...systemMemberPlatform,
    openRaft: (options) => openRaft(options, { faultPoint: points.reach }),
    serve: (options) =>
      systemMemberPlatform.serve({ ...options, methods: withHeldWatches(options.methods, points.reach) }),
    openBackend: async (dir, backendLog) => {
      const backend = await systemMemberPlatform.openBackend(dir, backendLog);
      writeFileSync(join(dataDir(), addressFile), `${host}:${port}\n`);
      return faultyBackend(backend, points.reach);
    },
  };
}
